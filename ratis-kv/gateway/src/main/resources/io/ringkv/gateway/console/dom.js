// Builds elements. Strings only ever become text nodes or attribute values; the console parses no markup.

/** @typedef {Node | string | false | undefined} Child */
/** @typedef {Record<string, string | number>} Attributes */

/**
 * @param {Element} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
        element.setAttribute(name, String(value));
    }
    for (const child of children) {
        if (child) {
            element.append(child);
        }
    }
    return element;
}

/** @type {(tag: string, attributes: Attributes, ...children: Child[]) => Element} */
export const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

/** @type {(tag: string, attributes: Attributes, ...children: Child[]) => Element} */
export const svg = (tag, attributes, ...children) =>
    fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** @param {string} id */
export function byId(id) {
    const element = document.getElementById(id);
    if (!element) {
        throw new Error(`The page has no element #${id}`);
    }
    return element;
}

/** @param {string} id */
export const input = id => /** @type {HTMLInputElement} */ (byId(id));

/** @type {(columns: string[], rows: Child[][]) => Element} */
export const table = (columns, rows) => html("div", { class: "scroll" }, html("table", {},
    html("thead", {}, html("tr", {}, ...columns.map(column => html("th", {}, column)))),
    html("tbody", {}, ...rows.map(cells => html("tr", {}, ...cells.map(cell => html("td", {}, cell)))))));

/**
 * Sets the children of an element. Unchanged nodes stay, so that selections, tooltips and animations survive.
 *
 * @param {string} id
 * @param {Child[]} children
 */
export function render(id, ...children) {
    patch(byId(id), html("div", {}, ...children));
}

/**
 * @param {Element} shown
 * @param {Element} wanted
 */
function patch(shown, wanted) {
    const olds = [...shown.childNodes];
    const news = [...wanted.childNodes];
    olds.slice(news.length).forEach(node => node.remove());
    news.forEach((node, i) => {
        const old = olds.at(i);
        if (!old) {
            shown.append(node);
        } else if (old instanceof Element && node instanceof Element && old.tagName === node.tagName) {
            old.getAttributeNames().filter(name => !node.hasAttribute(name)).forEach(name => old.removeAttribute(name));
            for (const { name, value } of node.attributes) {
                if (old.getAttribute(name) !== value) {
                    old.setAttribute(name, value);
                }
            }
            patch(old, node);
        } else if (!old.isEqualNode(node)) {
            old.replaceWith(node);
        }
    });
}
