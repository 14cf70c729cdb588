import css from "@eslint/css";
import js from "@eslint/js";
import html from "@html-eslint/eslint-plugin";
import globals from "globals";

const node = "AbortSignal Blob Buffer URL clearTimeout console performance process setImmediate setTimeout".split(" ");

export default [
  { ignores: ["build/**"] },
  {
    files: ["**/*.js", "**/*.mjs"],
    languageOptions: { globals: Object.fromEntries(node.map((name) => [name, "readonly"])) },
    linterOptions: { reportUnusedDisableDirectives: "error" },
    rules: {
      ...js.configs.recommended.rules,
      eqeqeq: "error",
      "no-constant-condition": ["error", { checkLoops: false }],
      "no-var": "error",
      "prefer-const": ["error", { destructuring: "all" }],
    },
  },
  { files: ["**/web/*.js"], languageOptions: { globals: globals.browser } },
  {
    files: ["**/*.css"],
    language: "css/css",
    plugins: { css },
    rules: {
      ...css.configs.recommended.rules,
      "css/no-important": "off",  // the attribute `hidden` must win over every `display`
      "css/no-invalid-properties": ["error", { allowUnknownVariables: true }],  // theme.css defines them
      "css/use-baseline": ["error", { available: "newly" }],
    },
  },
  {
    files: ["**/*.html"],
    language: "html/html",
    plugins: { html },
    rules: Object.fromEntries(
      ["no-duplicate-attrs", "no-duplicate-id", "no-inline-styles", "no-obsolete-tags", "require-button-type",
        "require-closing-tags", "require-doctype", "require-img-alt", "require-lang", "require-title",
      ].map((name) => [`html/${name}`, "error"])),
  },
];
