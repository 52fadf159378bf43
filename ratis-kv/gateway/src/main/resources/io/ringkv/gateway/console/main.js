// Polls the cluster's status, and connects the parts of the page.

import { fetchCluster, fetchKey, messageOf, Refusal, SignedOut } from "./api.js";
import { fillCharts, renderCharts } from "./charts.js";
import { byId, html, input, render } from "./dom.js";
import { confirmDelete, fill, showEditor, submit } from "./editor.js";
import { renderEvents } from "./events.js";
import { age, plural, visible } from "./format.js";
import { linkTo, offerKeyspaces, showKeys } from "./keys.js";
import { keyspaceWarnings } from "./keyspaces.js";
import { showLeases } from "./leases.js";
import { renderKey } from "./lookup.js";
import { renderMembers } from "./members.js";
import { RateTracker, total } from "./rates.js";
import { placeOf, renderRing } from "./ring.js";
import { findKeyspace, renderKeyspaces, renderMirrors, renderShards } from "./shards.js";
import { isSignedOut, showSignIn, signIn } from "./signin.js";

/** @import { Cluster } from "./api.js" */
/** @import { Focus } from "./ring.js" */

const POLL_MILLIS = 1000;

/** Every poll is work for the leading manager, and that work grows with the number of shards. */
const POLL_MILLIS_PER_SHARD = 1;
const LINKS_MAX = 5;
const VIEWS = ["cluster", "keys", "leases"];

const tracker = new RateTracker();
/** @type {Focus} */
const focus = {};
/** @type {Cluster | undefined} */
let cluster;
let updatedMillis = 0;
let lookups = 0;

/** Whether the charts lack points that the manager may have. */
let hasGap = true;

async function poll() {
    try {
        // Each request without credentials would be a line in the audit log.
        if (document.hidden || isSignedOut()) {
            hasGap = true;
            renderCharts(undefined, []);
        } else {
            const withPast = hasGap;
            hasGap = false;
            await fetchCluster(withPast).then(showCluster, showFailure);
        }
    } finally {
        setTimeout(poll, Math.max(POLL_MILLIS, POLL_MILLIS_PER_SHARD * (cluster?.shards.length ?? 0)));
    }
}

/** @param {Cluster} latest */
function showCluster(latest) {
    cluster = latest;
    updatedMillis = Date.now();
    const { problems, shards } = latest;
    const isUnavailable = latest.complete && shards.some(shard => !shard.leader);
    showHealth(problems.length === 0 ? "good" : isUnavailable ? "bad" : "warn",
        problems.length === 0 ? "Healthy" : plural(problems.length, "problem"));
    if (latest.complete) {
        delete byId("cluster").dataset.stale;
    } else {
        byId("cluster").dataset.stale = "manager";
    }
    render("connection");
    render("origin", `cluster ${latest.id.slice(0, 8)}, seen from ${latest.servedBy}`);
    render("user", latest.user && `Signed in as ${latest.user}`);
    render("keyspace-warnings", ...keyspaceWarnings(latest).map(warning => html("li", {}, visible(warning))));
    render("problems", ...problems.map(problem => html("li", {}, problem)));
    if (latest.past) {
        fillCharts(latest);
    }
    const rates = tracker.update(latest);
    renderCharts(total([...rates.values()]), latest.bucketSeconds);
    renderMembers(latest, rates);
    renderShards(latest);
    renderKeyspaces(latest);
    renderMirrors(latest);
    renderEvents(latest);
    offerKeyspaces(latest);
    renderRing(latest, focus);
}

/** @param {unknown} error */
function showFailure(error) {
    hasGap = true;
    if (error instanceof SignedOut) {
        lookups++;
        showHealth("warn", "Signed out");
        showSignIn(cluster?.user ? `The credentials of ${cluster.user} are no longer accepted.` : "");
        fill();
        ["key-list", "folder-path", "events", "lease-list", "lock-list", "found-keyspace"].forEach(id => render(id));
        showView();
        return;
    }
    const name = cluster ? `${cluster.servedBy} (${location.host})` : location.host;
    const others = (cluster?.servers ?? [])
        .filter(server => server.inService && server.httpAddress && server.label !== cluster?.servedBy)
        .slice(0, LINKS_MAX);
    showHealth("bad", error instanceof Refusal ? "No status" : "Disconnected");
    byId("cluster").dataset.stale = "connection";
    render("connection",
        html("b", {}, error instanceof Refusal ? `${name} has no status: ${error.message}` : `${name} does not answer.`),
        // The age would make a screen reader repeat the alert every second.
        cluster && html("span", { "aria-hidden": "true" }, `The page shows the cluster as it was ${age(Date.now() - updatedMillis)} ago.`),
        html("span", {}, "Retrying."),
        others.length > 0 && html("span", {}, "Other consoles:"),
        ...others.map(server => html("a", { href: `${location.protocol}//${server.httpAddress}/` }, server.label)));
    renderCharts(undefined, []);
}

/**
 * @param {string} style
 * @param {string} text
 */
function showHealth(style, text) {
    byId("health").className = `badge ${style}`;
    render("health", text);
    document.title = `${text} \u00b7 RingKV`;
}

/** @param {Focus} change */
function refocus(change) {
    Object.assign(focus, change);
    if (cluster) {
        renderRing(cluster, focus);
    }
}

/** @param {string} key */
async function lookUp(key) {
    const lookup = ++lookups;
    render("found", html("p", { class: "faint" }, "Asking the replicas\u2026"));
    refocus({ key: undefined });
    try {
        const report = await fetchKey(key);
        if (lookup === lookups) {
            renderKey(cluster, key, report);
            refocus({ key: report.position });
        }
    } catch (error) {
        if (lookup === lookups) {
            render("found", html("p", { class: "bad" }, messageOf(error)));
        }
    }
}

/** Shows the view that the address names, and reads its data. */
function showView() {
    const view = isSignedOut() ? "" : VIEWS.find(name => location.hash.startsWith(`#${name}`)) ?? "cluster";
    for (const name of VIEWS) {
        byId(name).hidden = name !== view;
        document.querySelector(`nav a[href="#${name}"]`)?.setAttribute("aria-current", String(name === view));
    }
    if (view === "keys") {
        showKeys();
        showEditor();
    } else if (view === "leases") {
        showLeases();
    }
}

window.addEventListener("hashchange", showView);
document.querySelectorAll(".reload").forEach(button => button.addEventListener("click", showView));
byId("browse").addEventListener("submit", event => {
    event.preventDefault();
    history.pushState(null, "", linkTo({ prefix: encodeURIComponent(input("prefix").value), after: "" }));
    showKeys();
});
byId("find-keyspace").addEventListener("submit", event => {
    event.preventDefault();
    findKeyspace(input("keyspace-name").value.trim());
});
byId("keyspace").addEventListener("change", () => {
    location.hash = linkTo({ keyspace: input("keyspace").value, prefix: "", after: "", key: "" });
});
byId("folders").addEventListener("change", () => {
    history.pushState(null, "", linkTo({ flat: input("folders").checked ? "" : "1", after: "" }));
    showKeys();
});
byId("new-key").addEventListener("click", () => {
    history.pushState(null, "", linkTo({ key: "" }));
    showEditor().then(() => input("entry-key").focus());
});
byId("editor").addEventListener("submit", event => {
    event.preventDefault();
    submit("PUT");
});
byId("delete").addEventListener("click", confirmDelete);
byId("lookup").addEventListener("submit", event => {
    event.preventDefault();
    lookUp(input("key").value);
});
byId("sign-in").addEventListener("submit", event => {
    event.preventDefault();
    signIn().then(latest => latest && showCluster(latest)).then(showView);
});
// A new page keeps nothing of the user: no secret, no value and no request in flight.
byId("sign-out").addEventListener("click", () => location.reload());
byId("ring").addEventListener("pointermove", event => refocus({ pointer: placeOf(event, byId("ring").getBoundingClientRect()) }));
byId("ring").addEventListener("pointerleave", () => refocus({ pointer: undefined }));
byId("servers").addEventListener("pointerover", event =>
    refocus({ server: /** @type {Element} */ (event.target).closest("tr")?.dataset.server }));
byId("servers").addEventListener("pointerleave", () => refocus({ server: undefined }));
byId("theme").addEventListener("click", () => document.documentElement.classList.toggle("inverted"));

renderCharts(undefined, []);
showView();
poll();
