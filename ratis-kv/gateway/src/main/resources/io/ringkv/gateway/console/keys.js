// The list of keys. The address holds its keyspace, its prefix, its page and the chosen key, so that every view is a link.

import { fetchKeys, messageOf } from "./api.js";
import { byId, html, input, render, table } from "./dom.js";
import { readAt, visible } from "./format.js";

/** @import { Cluster, KeyName, Place } from "./api.js" */

let requests = 0;
/** @type {string[]} */
let keyspaces = [];

/** @returns {Place} */
export function place() {
    /** @param {string} name */
    const part = name => location.hash.match(new RegExp(`[?&]${name}=([^&#]*)`))?.[1] ?? "";
    return { keyspace: part("keyspace"), prefix: part("prefix"), after: part("after"), flat: part("flat"), key: part("key") };
}

/** @param {Partial<Place>} change */
export function linkTo(change) {
    const parts = Object.entries({ ...place(), ...change }).filter(([, value]) => value);
    return `#keys?${parts.map(part => part.join("=")).join("&")}`;
}

/** @type {(key: KeyName) => Element} */
export const keyLink = key => html("a", { class: "key", href: linkTo({ key: key.id }) }, html("bdi", {}, visible(key.text)));

/** @type {(id: string) => string} */
const decode = id => new URLSearchParams(`id=${id}`).get("id") ?? "";

/** @type {(prefix: string, text: string) => Element} */
const folderLink = (prefix, text) =>
    html("a", { class: "key folder", href: linkTo({ prefix, after: "" }) }, html("bdi", {}, visible(text)));

/**
 * A link to each folder that the prefix lies in.
 *
 * @param {string} prefix
 */
function path(prefix) {
    const names = prefix.match(/.*?(\/|%2F)/gi) ?? [];
    return html("p", { id: "path" }, html("a", { href: linkTo({ prefix: "", after: "" }) }, "All keys"),
        ...names.map((name, i) => folderLink(names.slice(0, i + 1).join(""), decode(name))));
}

/** @param {Cluster} [cluster] its keyspaces replace those that are offered */
export function offerKeyspaces(cluster) {
    if (cluster?.complete) {
        keyspaces = cluster.shards.flatMap(shard => shard.keyspaces).filter(each => ["OPEN", "MIRROR", "FENCED"].includes(each.state)).map(each => each.name).sort();
    }
    const chosen = place().keyspace;
    const names = [...new Set(["", ...keyspaces, chosen])];
    render("keyspace", ...names.map(name => html("option", { value: name }, name ? `Keyspace ${name}` : "Native keys")));
    if (input("keyspace").value !== chosen) {
        input("keyspace").value = chosen;
    }
    byId("keyspace").hidden = names.length === 1;
}

export async function showKeys() {
    const request = ++requests;
    const { keyspace, prefix, after, flat, key } = place();
    offerKeyspaces();
    input("prefix").value = decode(prefix);
    input("folders").checked = !flat;
    byId("new-key").hidden = keyspace !== "";
    const children = await fetchKeys(place()).then(({ keys, more }) => [
        keys.length === 0
            ? html("p", {}, "No keys.")
            : table(["Key", "Revision", "Version"], keys.map(each => (each.isFolder
                ? [folderLink(each.key.id, each.key.text), html("span", { class: "faint" }, "folder"), ""]
                : [html("span", each.key.id === key ? { "aria-current": "true" } : {}, keyLink(each.key)), each.revision, each.version]))),
        html("p", { class: "row" },
            after && html("a", { href: linkTo({ after: "" }) }, "First page"),
            more && html("a", { id: "next-page", href: linkTo({ after: keys[keys.length - 1].key.id }) }, "Next page"),
            html("span", { class: "faint" }, readAt())),
    ], error => [html("p", { class: "bad" }, messageOf(error))]);
    if (request === requests) {
        render("folder-path", prefix && path(prefix));
        render("key-list", ...children);
    }
}
