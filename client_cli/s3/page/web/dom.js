// Builds elements. Strings always become text nodes, so nothing here parses markup.

export const byId = (id) => document.getElementById(id);

export function element(tag, properties = {}, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...present(children));
  return made;
}

export const fill = (parent, ...children) => parent.replaceChildren(...present(children));
export const button = (text, onclick, properties = {}) => element("button", { type: "button", onclick, ...properties }, text);
export const press = (id, isPressed) => byId(id).setAttribute("aria-pressed", isPressed);

const present = (children) => children.flat(Infinity).filter((child) => child);
