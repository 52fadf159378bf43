// The console's requests to its own server. Servers are named by label; places on the ring are fractions from 0 to 1.

/**
 * @typedef {object} Traffic Counts since the server started; the arrays have one count for each latency bucket.
 * @property {number} uptimeMillis
 * @property {number[]} reads
 * @property {number[]} writes
 * @property {number[]} fsyncs
 * @property {number} failed
 * @property {number} cacheHits
 * @property {number} cacheMisses
 */

/**
 * @typedef {object} Server
 * @property {string} label
 * @property {string} address
 * @property {string} httpAddress empty if unknown
 * @property {string} zone
 * @property {string} state
 * @property {boolean} inService
 * @property {boolean} maintenance
 * @property {boolean} readOnly
 * @property {number} dataBytes
 * @property {number} [obsoleteBytes] what waits for a merge
 * @property {number} mergesBehind the number of its replicas whose merges are behind
 * @property {Record<string, string>} slowedKeyspaces those that it has slowed lately, each with the reason
 * @property {number} diskFreeBytes
 * @property {number} diskBytes
 * @property {number} [heartbeatAgeMillis]
 * @property {Traffic} [traffic]
 */

/**
 * @typedef {object} Shard
 * @property {number} id
 * @property {number} start
 * @property {number} size
 * @property {string} leader empty if there is none
 * @property {number} keys
 * @property {number} dataBytes
 * @property {string[]} replicas
 * @property {string[]} unhealthy
 * @property {number} requests that its leader has received
 * @property {Keyspace[]} keyspaces of many, only those that stand out
 */

/**
 * @typedef {object} Keyspace
 * @property {string} name
 * @property {string} state
 * @property {string} revision
 * @property {number} keys
 * @property {number} leases
 * @property {number} dataBytes
 * @property {number} quotaBytes
 * @property {number} historyBytes
 * @property {number} [writesPerMinute] only in the reports of a shard
 * @property {Mirror} [mirror] only in the reports of a shard
 */

/**
 * @typedef {object} Mirror
 * @property {string} source
 * @property {number} lagMillis
 * @property {number} lagRevisions
 * @property {string} problem why it does not advance; empty if it does
 */

/**
 * @typedef {object} Operation
 * @property {number} number
 * @property {string} kind
 * @property {number} shard
 * @property {string} source empty if there is none
 * @property {string} target empty if there is none
 * @property {string} status
 * @property {string} step
 * @property {number} stepsDone
 * @property {number} stepsTotal
 * @property {number} sentBytes
 * @property {number} totalBytes
 * @property {string} reason
 * @property {string} waitsFor
 */

/** @typedef {{label: string, address: string, leader: boolean, reachable: boolean, standby: boolean}} Manager */

/**
 * @typedef {object} Cluster
 * @property {string} servedBy
 * @property {string} user empty while authentication is disabled
 * @property {boolean} isAdmin
 * @property {string} id
 * @property {number} ringEpoch
 * @property {number} replicationFactor
 * @property {boolean} complete whether the leading manager answered; otherwise only the shard map is known
 * @property {boolean} paused
 * @property {string[]} problems
 * @property {string[]} notices all others
 * @property {number} [backupAgeMillis] of the newest backup that a running server knows of
 * @property {number} keyspaceCount
 * @property {boolean} hasNodes whether its servers and managers run as nodes
 * @property {string} nextFailure what the failure of one more process would stop
 * @property {boolean} survivesNextFailure
 * @property {number[]} bucketSeconds the upper bounds of all latency buckets but the last
 * @property {Manager[]} managers
 * @property {Server[]} servers
 * @property {Shard[]} shards
 * @property {Operation[]} operations
 * @property {{millis: number, text: string}[]} [events] the oldest first; only for admins
 * @property {Record<string, Traffic[]>} [past] earlier counts of each server, the oldest first; only on request
 */

/**
 * @typedef {object} KeyReplica
 * @property {string} server
 * @property {string} role
 * @property {number} shardRevision
 * @property {{revision: number, sha256: string}} [value]
 * @property {string} [failure]
 */

/**
 * @typedef {object} KeyReport
 * @property {number} shard
 * @property {string} token
 * @property {number} position
 * @property {KeyReplica[]} replicas
 * @property {{bytes: number, shownBytes: number, isText: boolean, content: string}} [value]
 * @property {string} [failure] why the linearizable read failed
 */

/** @typedef {{id: string, text: string}} KeyName The id is the percent-encoded key. */

/**
 * @typedef {object} Place What the key browser shows. Each is percent-encoded, because a key need not be UTF-8.
 * @property {string} keyspace empty for the native keys
 * @property {string} prefix
 * @property {string} after the last row of the previous page
 * @property {string} flat not empty for a list without folders
 * @property {string} key
 */

/**
 * @typedef {object} Entry Revisions are text, because they may exceed 2^53.
 * @property {KeyName} key
 * @property {{content?: string, isBase64?: boolean, bytes: number, revision: string, version: string}} [stored]
 * @property {number} [remainingMillis]
 * @property {string} [lease]
 * @property {{revision: string, kind: string, preview: string}[]} [changes] none for a key of a keyspace
 * @property {boolean} [retaining]
 */

/**
 * @typedef {object} Leases
 * @property {{id: string, ttlMillis: number, remainingMillis: number}[]} leases
 * @property {boolean} moreLeases
 * @property {{key: KeyName, preview: string, token: string, lease: string}[]} keys
 * @property {boolean} moreKeys
 */

/** Longer than a server waits for a manager or a replica. */
const TIMEOUT_MILLIS = 15_000;

/** Puts s2 before s10. */
const labelOrder = new Intl.Collator("en", { numeric: true });

/** The server answered with an error. Any other exception means that it did not answer. */
export class Refusal extends Error {}

/** The server needs credentials, or does not accept those that it got. */
export class SignedOut extends Refusal {}

/** @type {(error: unknown) => string} */
export const messageOf = error => (error instanceof Refusal ? error.message : `${location.host} does not answer.`);

/** Only this variable holds the user's secret, so it ends with the page. */
let authorization = "";

/** @param {string} header empty for none */
export function authorize(header) {
    authorization = header;
}

/**
 * @param {string} path
 * @param {RequestInit} [options]
 */
async function send(path, options) {
    const headers = new Headers(authorization ? [["Authorization", authorization]] : []);
    // A page of another origin cannot send this header.
    headers.set("X-RingKV-Console", "1");
    const response = await fetch(path, { ...options, headers, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
    if (!response.ok) {
        const body = await response.json().catch(() => ({}));
        const message = body.error?.message ?? `HTTP status ${response.status}`;
        throw response.status === 401 ? new SignedOut(message) : new Refusal(message);
    }
    return response.json();
}

/** @returns {Promise<Cluster>} */
export async function fetchCluster(withPast = false) {
    /** @type {Cluster} */
    const cluster = await send(`console/cluster${withPast ? "?past" : ""}`);
    cluster.servers.sort((a, b) => labelOrder.compare(a.label, b.label));
    cluster.managers.sort((a, b) => labelOrder.compare(a.label, b.label));
    cluster.shards.forEach(shard => shard.replicas.sort(labelOrder.compare));
    return cluster;
}

/**
 * @param {string} key
 * @returns {Promise<KeyReport>}
 */
export function fetchKey(key) {
    return send(`console/key?${new URLSearchParams({ key })}`);
}

/** @type {(name: string) => Promise<Keyspace>} */
export const fetchKeyspace = name => send(`v1/keyspaces/${encodeURIComponent(name)}`);

/** @type {(place: Place) => Promise<{keys: {key: KeyName, isFolder: boolean, revision: string, version: string}[], more: boolean}>} */
export const fetchKeys = ({ keyspace, prefix, after, flat }) =>
    send(`console/keys?keyspace=${keyspace}&prefix=${prefix}&after=${after}&flat=${flat}`);

/** @type {(place: Place) => Promise<Entry>} */
export const fetchEntry = ({ keyspace, key }) => send(`console/entry?keyspace=${keyspace}&key=${key}`);

/** @type {(method: string, id: string, revision: string, ttl: string, body?: BodyInit) => Promise<unknown>} */
export const changeEntry = (method, id, revision, ttl, body) =>
    send(`console/entry?key=${id}&${new URLSearchParams({ revision, ttl })}`, { method, body });

/** @type {() => Promise<Leases>} */
export const fetchLeases = () => send("console/leases");
