// The list of keys. The address holds its prefix, its page and the chosen key, so that every view is a link.

import { fetchKeys, messageOf } from "./api.js";
import { html, input, render, table } from "./dom.js";
import { readAt, visible } from "./format.js";

/** @import { KeyName } from "./api.js" */

/** @typedef {{prefix: string, after: string, key: string}} Place Each is percent-encoded, because a key need not be UTF-8. */

let requests = 0;

/** @returns {Place} */
export function place() {
    /** @param {string} name */
    const part = name => location.hash.match(new RegExp(`[?&]${name}=([^&#]*)`))?.[1] ?? "";
    return { prefix: part("prefix"), after: part("after"), key: part("key") };
}

/** @param {Partial<Place>} change */
export function linkTo(change) {
    const parts = Object.entries({ ...place(), ...change }).filter(([, value]) => value);
    return `#keys?${parts.map(part => part.join("=")).join("&")}`;
}

/** @type {(key: KeyName) => Element} */
export const keyLink = key => html("a", { class: "key", href: linkTo({ key: key.id }) }, html("bdi", {}, visible(key.text)));

export async function showKeys() {
    const request = ++requests;
    const { prefix, after, key } = place();
    input("prefix").value = new URLSearchParams(`prefix=${prefix}`).get("prefix") ?? "";
    const children = await fetchKeys(prefix, after).then(({ keys, more }) => [
        keys.length === 0
            ? html("p", {}, "No keys.")
            : table(["Key", "Revision", "Version"], keys.map(each =>
                [html("span", each.key.id === key ? { "aria-current": "true" } : {}, keyLink(each.key)), each.revision, each.version])),
        html("p", { class: "row" },
            after && html("a", { href: linkTo({ after: "" }) }, "First page"),
            more && html("a", { id: "next-page", href: linkTo({ after: keys[keys.length - 1].key.id }) }, "Next page"),
            html("span", { class: "faint" }, readAt())),
    ], error => [html("p", { class: "bad" }, messageOf(error))]);
    if (request === requests) {
        render("key-list", ...children);
    }
}
