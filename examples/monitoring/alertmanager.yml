# prometheus-alertmanager --config.file=alertmanager.yml
route:
  receiver: people
  group_by: [alertname, subject]  # each directory, group or cursor gets its own notification
  group_wait: 10s
  repeat_interval: 12h
receivers:
  - name: people
    webhook_configs: [{url: "http://127.0.0.1:8080/"}]  # a program of your own
    # slack_configs: [{api_url: "https://chat.example.org/hooks/SECRET", send_resolved: true}]  # also Mattermost
    # email_configs: [{to: storage@example.org, from: gfs@example.org, smarthost: "mail.example.org:587"}]
inhibit_rules:  # without a master the rest is not known
  - source_matchers: [alertname = GfsNoMaster]
    target_matchers: [severity = warning]
