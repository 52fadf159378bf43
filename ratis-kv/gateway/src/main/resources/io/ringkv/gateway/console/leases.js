// The leases, and the keys that are attached to them, among them all locks.

import { fetchLeases, messageOf } from "./api.js";
import { html, render, table } from "./dom.js";
import { age, readAt, visible } from "./format.js";
import { keyLink } from "./keys.js";

/** @type {(shown: number, more: boolean) => Element} */
const footer = (shown, more) =>
    html("p", { class: "faint" }, (more ? `Only the first ${shown}; ` : shown === 0 ? "None; " : "") + readAt());

/** @type {(text: string) => Element} */
const code = text => html("bdi", { class: "hash" }, visible(text));

export async function showLeases() {
    try {
        const { leases, moreLeases, keys, moreKeys } = await fetchLeases();
        render("lock-list",
            table(["Key", "Holder (the key's value)", "Fencing token", "Lease"],
                keys.map(each => [keyLink(each.key), code(each.preview), each.token, code(each.lease)])),
            footer(keys.length, moreKeys));
        render("lease-list",
            table(["Lease", "TTL", "Remaining"], leases.map(each => [code(each.id), age(each.ttlMillis), age(each.remainingMillis)])),
            footer(leases.length, moreLeases));
    } catch (error) {
        ["lock-list", "lease-list"].forEach(id => render(id, html("p", { class: "bad" }, messageOf(error))));
    }
}
