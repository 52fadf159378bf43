// Shows one key with its expiry and history, and creates, changes or deletes it. The keys of a keyspace are only shown.

import { changeEntry, fetchEntry, messageOf, Refusal } from "./api.js";
import { byId, html, input, render, table } from "./dom.js";
import { age, bytes, readAt, visible } from "./format.js";
import { linkTo, place, showKeys } from "./keys.js";

/** @import { Entry } from "./api.js" */

/** @type {Entry | undefined} What the form was filled from. A write is applied only if the key still has this revision. */
let shown;
let requests = 0;

export async function showEditor() {
    const request = ++requests;
    const { key } = place();
    byId("fields").toggleAttribute("disabled", true);
    render("outcome");
    try {
        const entry = key ? await fetchEntry(place()) : undefined;
        if (request === requests) {
            fill(entry);
            byId("fields").toggleAttribute("disabled", false);
        }
    } catch (error) {
        if (request === requests) {
            fill(undefined);
            render("outcome", html("span", { class: "bad" }, messageOf(error)));
        }
    }
}

/** @param {Entry} [entry] none for a new key */
export function fill(entry) {
    shown = entry;
    const stored = entry?.stored;
    const isReadOnly = place().keyspace !== "";
    byId("editor").classList.toggle("read-only", isReadOnly);
    byId("editor").hidden = isReadOnly && !entry;
    input("entry-value").readOnly = isReadOnly;
    input("entry-base64").disabled = isReadOnly;
    render("editor-title", isReadOnly && !entry ? "Choose a key" : stored || isReadOnly ? "Key" : "New key", html("span", { class: "faint" }, entry && readAt()));
    input("entry-key").value = visible(entry?.key.text ?? "");
    input("entry-key").readOnly = entry !== undefined;
    input("entry-value").value = stored?.content ?? "";
    input("entry-base64").checked = stored?.isBase64 ?? false;
    input("entry-ttl").value = "";
    input("entry-ttl").placeholder = stored ? "unchanged; or 30s, 1h, none" : "none; or 30s, 1h";
    byId("delete").hidden = !stored;
    render("delete", "Delete");
    render("facts", entry && facts(entry));
    render("history", ...(entry ? history(entry) : []));
}

/** @param {Entry} entry */
function facts({ stored, remainingMillis, lease }) {
    return stored
        ? `${bytes(stored.bytes)}${stored.content === undefined ? " (too large to show; use etcdctl)" : ""}, revision ${stored.revision}, version ${stored.version}, `
            + (remainingMillis === undefined ? "no TTL" : `expires in ${age(remainingMillis)}`) + (lease ? ` with lease ${lease}` : "")
        : "The key does not exist.";
}

/** @param {Entry} entry */
function history({ changes, retaining }) {
    return !changes ? [html("p", { class: "faint" }, "The console only reads keyspaces. Write with etcdctl.")] : [
        html("h2", {}, "Latest changes"),
        changes.length > 0 && table(["Revision", "Change", "Value"], changes.map(change =>
            [change.revision, change.kind, html("bdi", { class: "hash" }, visible(change.preview))])),
        !retaining && html("p", { class: "faint" }, "The shard keeps no history now. To turn it on: ringkv cluster set history always"),
    ];
}

function value() {
    const text = input("entry-value").value;
    try {
        return input("entry-base64").checked ? Uint8Array.from(atob(text), character => character.charCodeAt(0)) : text;
    } catch {
        throw new Refusal("The value is not base64.");
    }
}

/** @param {"PUT" | "DELETE"} method */
export async function submit(method) {
    if (place().keyspace) {
        return;
    }
    const request = requests;
    render("outcome");
    byId("fields").toggleAttribute("disabled", true);
    try {
        const key = shown?.key.id ?? encodeURIComponent(input("entry-key").value);
        await changeEntry(method, key, shown?.stored?.revision ?? "0", input("entry-ttl").value.trim(), method === "PUT" ? value() : undefined);
        if (request === requests) {
            window.history.replaceState(null, "", linkTo({ key }));
            await Promise.all([showKeys(), showEditor()]);
            render("outcome", html("span", { class: "good" }, method === "PUT" ? "Saved." : "Deleted."));
        }
    } catch (error) {
        // The form keeps what the user has typed.
        byId("fields").toggleAttribute("disabled", false);
        render("outcome", html("span", { class: "bad" },
            messageOf(error) + (error instanceof Refusal ? "" : " The change may have been applied.")));
    }
}

/** The first click only asks. */
export function confirmDelete() {
    if (byId("delete").textContent === "Delete") {
        render("delete", "Really delete?");
    } else {
        submit("DELETE");
    }
}
