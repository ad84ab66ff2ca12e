// Building blocks of the pages. Every string becomes a text node; nothing here parses markup.

// h makes an element from "tag.class.class", optional properties, and children. A property that begins with "on" is
// a listener, and a property with a hyphen is an attribute. Children that are null or false are left out.
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  element.classList.add(...classes.filter(Boolean));
  if (children[0]?.constructor === Object) {
    for (const [name, value] of Object.entries(children.shift())) {
      if (value === undefined || value === null) continue;
      if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
      else if (name === "style") for (const [property, text] of Object.entries(value)) element.style.setProperty(property, text);
      else if (name.includes("-") || name === "role") element.setAttribute(name, value);
      else element[name] = value;
    }
  }
  element.append(...present(children));
  return element;
}

const present = children => children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false);

// fill replaces an element's children. The focus returns to the control with the same data-key, and scrolled boxes
// keep their positions.
export function fill(element, ...children) {
  const key = element.contains(document.activeElement) && document.activeElement.dataset.key;
  const boxes = () => [...element.querySelectorAll(".scroll, .events")];
  const positions = boxes().map(box => [box.scrollLeft, box.scrollTop]);
  element.replaceChildren(...present(children));
  boxes().forEach((box, i) => positions[i] && box.scrollTo(...positions[i]));
  if (key) [...element.querySelectorAll("[data-key]")].find(e => e.dataset.key === key)?.focus({ preventScroll: true });
}

// refresh is like fill, for periodic updates. It skips the update while the user selects text in the element.
export function refresh(element, ...children) {
  const selection = getSelection();
  if (selection.isCollapsed || !element.contains(selection.anchorNode)) fill(element, ...children);
}

export const button = (label, onclick, kind = "") => h("button." + kind, { type: "button", onclick, "data-key": label }, label);
export const empty = (title, text) => h("div.empty", h("strong", title), text);
export const errorNotice = error => h("p.notice.critical", { role: "alert" }, error.message ?? error);
export const dot = color => h("span.dot", { style: { background: color } });
export const facts = pairs => h("dl.facts", pairs.filter(Boolean).map(([name, value]) => h("div", h("dt", name), h("dd", value))));
export const field = (label, control) => h("label.field", label, control);
export const meter = (share, tone = "") => h("span.meter." + tone, h("span", { style: { width: Math.min(100, 100 * share || 0) + "%" } }));
export const form = (selector, submit, ...children) => h("form." + selector, { onsubmit: event => { event.preventDefault(); submit(); } }, children);

export function select(label, options, value, onchange) {
  const element = h("select", { "aria-label": label, onchange: () => onchange(element.value) },
    options.map(([option, text]) => h("option", { value: option }, text)));
  element.value = value;
  return element;
}

// table shows rows. A column has a `name` and a function `cell`. It may also have `kind` (CSS classes), `sort`
// ("ascending" or "descending") and `onsort`.
export function table(columns, rows) {
  const heading = c => h("th." + (c.kind ?? ""), { scope: "col", "aria-sort": c.sort }, c.onsort ? button(c.name, c.onsort, "plain") : c.name);
  return h("div.scroll", { tabIndex: 0, "data-key": "table " + columns[0]?.name },
    h("table", h("thead", h("tr", columns.map(heading))),
      h("tbody", rows.map(row => h("tr", columns.map(c => h("td." + (c.kind ?? ""), c.cell(row))))))));
}

// itemList is a list of buttons that the user can move through with the arrow keys. That also clicks them, unless they
// have the class "passive". The left and right keys close and open a folder.
export function itemList(label) {
  return h("div.items", {
    role: "group", "aria-label": label,
    onkeydown: event => {
      const next = { ArrowDown: event.target.nextElementSibling, ArrowUp: event.target.previousElementSibling }[event.key];
      if (event.key === { true: "ArrowLeft", false: "ArrowRight" }[event.target.ariaExpanded]) event.target.click();
      if (!next) return;
      event.preventDefault();
      next.focus();
      if (!next.classList.contains("passive")) next.click();
    },
  });
}

// item is a button of an itemList. Only the first or the chosen one is a tab stop.
export function item(first, choose, ...children) {
  const element = h("button", {
    type: "button", tabIndex: first ? 0 : -1,
    onclick: () => {
      for (const other of element.parentNode.children) {
        other.removeAttribute("aria-current");
        other.tabIndex = -1;
      }
      element.setAttribute("aria-current", "true");
      element.tabIndex = 0;
      choose();
    },
  }, children);
  return element;
}

export function dialog(kind, title, ...children) {
  const element = h("dialog." + kind, { "aria-label": title, onclose: () => element.remove() },
    h("div.stack", h("div.toolbar", h("h2.grow.wrap", title), button("Close", () => element.close())), children));
  document.body.append(element);
  element.showModal();
  return element;
}

// ask requests confirmation, then runs the function `act` and shows any error.
export function ask(title, content, verb, act) {
  const [result, confirm] = [h("div", { hidden: true }), h("button.primary", verb)];
  const submit = async () => {
    if (confirm.disabled) return;
    confirm.disabled = true;
    try {
      await act();
      box.close();
    } catch (error) {
      [result.hidden, confirm.disabled] = [false, false];
      fill(result, errorNotice(error));
    }
  };
  const box = dialog("narrow", title, form("stack", submit, content, result, h("div.toolbar", confirm)));
  box.querySelector("input, textarea")?.focus();
}
