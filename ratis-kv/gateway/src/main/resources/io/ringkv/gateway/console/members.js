// The lists of nodes or servers, managers and operations.

import { serverName } from "./colors.js";
import { html, render } from "./dom.js";
import { age, bytes, count, latency, words } from "./format.js";
import { quantile, sum } from "./rates.js";

/** @import { Cluster, Manager, Operation, Server } from "./api.js" */
/** @import { Rates } from "./rates.js" */

/** @type {Record<string, string | undefined>} */
const STATE_STYLES = { ACTIVE: "good", DOWN: "bad", SUSPECT: "warn" };

/** @type {(text: string) => Element} */
const number = text => html("td", { class: "number" }, text);

/**
 * @param {Cluster} cluster
 * @param {Map<string, Rates>} rates by server
 */
export function renderMembers(cluster, rates) {
    render("servers", ...cluster.servers.map(server => serverRow(cluster, server, rates.get(server.label))));
    render("members-title", cluster.hasNodes ? "Nodes" : "Servers");
    render("member-column", cluster.hasNodes ? "Node" : "Server");
    const separate = cluster.managers.filter(manager => !cluster.servers.some(server => server.address === manager.address));
    render("managers", separate.length > 0 && html("span", { class: "faint" }, "Managers"),
        ...separate.map(manager => managerBadge(cluster, manager, manager.label)));
    render("next-failure", html("span", { class: cluster.survivesNextFailure ? "faint" : "warn" }, `Now ${cluster.nextFailure}.`));
    render("backup", cluster.complete && (cluster.backupAgeMillis === undefined
        ? `No backup has been reported since the ${cluster.hasNodes ? "nodes" : "servers"} started.`
        : `The last reported backup is ${age(cluster.backupAgeMillis)} old.`));
    const running = cluster.operations.length;
    render("operation-count", [running > 0 && `${running} running`, cluster.paused && "paused"].filter(Boolean).join(", "));
    render("operations", ...cluster.operations.map(operation => operationRow(cluster, operation)),
        running === 0 && html("li", { class: "faint" }, cluster.complete ? "No replica or leader is moving." : "Unknown without a leading manager."),
        ...cluster.notices.map(notice => html("li", { class: "faint notice" }, notice)));
}

/**
 * @param {Cluster} cluster
 * @param {Server} server
 * @param {Rates | undefined} rates
 */
function serverRow(cluster, server, rates) {
    const reports = cluster.complete && server.inService;
    const used = 1 - server.diskFreeBytes / server.diskBytes;
    const silence = cluster.complete && !server.inService && server.heartbeatAgeMillis;
    const manager = server.inService ? cluster.managers.find(each => each.address === server.address) : undefined;
    return html("tr", { "data-server": server.label },
        html("td", {}, serverName(cluster, server.label), " ",
            html("span", { class: "faint address" }, server.address + (server.zone && `, ${server.zone}`))),
        html("td", {},
            cluster.complete
                ? html("span", { class: `badge ${STATE_STYLES[server.state] ?? ""}` }, words(server.state))
                : html("span", { class: "badge" }, "Unknown"),
            manager && managerBadge(cluster, manager, "Manager"),
            server.maintenance && html("span", { class: "badge" }, "Maintenance"),
            server.readOnly && html("span", { class: "badge bad" }, "Disk full"),
            reports && server.mergesBehind > 0 && html("span", { class: "badge warn" }, "Merges behind"),
            silence ? html("span", { class: "faint", title: "Time since its last heartbeat" }, age(silence)) : undefined),
        number(count(cluster.shards.filter(shard => shard.leader === server.label).length)),
        number(count(cluster.shards.filter(shard => shard.replicas.includes(server.label)).length)),
        number(bytes(reports ? server.dataBytes : NaN)),
        number(count(rates ? sum(rates.reads) + sum(rates.writes) : NaN)),
        number(latency(rates ? quantile(0.99, rates.fsyncs, cluster.bucketSeconds) : NaN)),
        number(bytes(reports ? server.obsoleteBytes ?? NaN : NaN)),
        reports && server.diskBytes > 0
            ? html("td", { class: "number", title: `${bytes(server.diskFreeBytes)} free` }, `${Math.round(100 * used)} %`)
            : number(count(NaN)));
}

/**
 * @param {Cluster} cluster
 * @param {Manager} manager
 * @param {string} label
 */
function managerBadge(cluster, { address, leader, reachable, standby }, label) {
    const isDown = cluster.complete && !reachable;
    const note = leader ? " leads" : isDown ? " unreachable" : standby ? " standby" : "";
    return html("span", { class: `badge ${leader ? "good" : isDown ? "bad" : ""}`, title: address }, label + note);
}

/**
 * @param {Cluster} cluster
 * @param {Operation} operation
 */
function operationRow(cluster, operation) {
    const { source, target, stepsDone, stepsTotal, sentBytes, totalBytes } = operation;
    const isCopying = sentBytes < totalBytes;
    const step = `step ${Math.min(stepsDone + 1, stepsTotal)} of ${stepsTotal}: ${words(operation.step).toLowerCase()}`;
    const done = isCopying ? sentBytes / totalBytes : stepsDone / Math.max(1, stepsTotal);
    return html("li", { class: "operation" },
        html("div", {},
            html("b", {}, `${words(operation.kind)} of shard ${operation.shard}`),
            source && serverName(cluster, source),
            source && target && html("span", { class: "faint" }, "\u2192"),
            target && serverName(cluster, target),
            operation.status !== "RUNNING" && html("span", { class: "badge warn" }, words(operation.status))),
        html("progress", { value: done, "aria-label": step }),
        html("div", { class: "faint", title: operation.reason }, `#${operation.number} ${operation.reason}`),
        html("div", { class: "faint", title: operation.waitsFor && `Waits for ${operation.waitsFor}` },
            isCopying ? `copied ${bytes(sentBytes)} of ${bytes(totalBytes)}` : step));
}
