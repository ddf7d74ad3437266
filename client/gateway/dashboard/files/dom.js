// The one place that builds DOM. A string always becomes a text node, never markup.

const PROPERTIES = new Set(["value", "checked", "selected"]);
const handlersOf = new WeakMap();

function toNodes(children) {
  return children.flat(Infinity)
    .filter((child) => child !== null && child !== undefined && child !== false)
    .map((child) => (child instanceof Node ? child : document.createTextNode(String(child))));
}

function build(element, classes, attributes, children) {
  const handlers = [];
  for (const child of toNodes(children)) element.append(child);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on")) handlers.push(name);
    if (name.startsWith("on") || PROPERTIES.has(name)) element[name] = value;
    else element.setAttribute(name, value === true ? "" : value);
  }
  if (classes.length > 0) element.classList.add(...classes);
  handlersOf.set(element, handlers);
  return element;
}

function make(create, tag, rest) {
  const [name, ...classes] = tag.split(".");
  const attributes = rest[0]?.constructor === Object ? rest.shift() : null;
  return build(create(name), classes, attributes, rest);
}

// h("button.primary", {onclick: save}, "Save"). The attributes are optional. Children may be nested
// in arrays. Children and attributes that are null, undefined or false are left out.
export function h(tag, ...rest) {
  return make((name) => document.createElement(name), tag, rest);
}

export function svg(tag, ...rest) {
  return make((name) => document.createElementNS("http://www.w3.org/2000/svg", name), tag, rest);
}

// Replaces the children of `parent`.
export function fill(parent, ...children) {
  parent.replaceChildren(...toNodes(children));
  return parent;
}

function copy(old, fresh) {
  for (const name of old.getAttributeNames()) {
    const isUsers = name === "open"; // The user has unfolded a <details>.
    if (!fresh.hasAttribute(name) && !isUsers) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  const handlers = handlersOf.get(fresh) ?? [];
  for (const name of [...handlersOf.get(old) ?? [], ...handlers]) old[name] = fresh[name];
  handlersOf.set(old, handlers);
  update(old, [...fresh.childNodes]);
}

// Like fill(), for views that are drawn again and again. It changes the old elements to look like
// the new ones, so the focus, selected text and typed input survive. An element is reused only for
// one with the same tag and `data-key`. Keep no reference to the elements that you pass.
export function update(parent, ...children) {
  const nodes = toNodes(children);
  nodes.forEach((fresh, i) => {
    const old = parent.childNodes[i];
    if (old === fresh) return;
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName || old.dataset?.key !== fresh.dataset?.key) {
      old.replaceWith(fresh);
    } else if (old instanceof Element) copy(old, fresh);
    else if (old.data !== fresh.data) old.data = fresh.data;
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
  return parent;
}
