// The console's requests to its own server. Servers are named by label; places on the ring are fractions from 0 to 1.

/**
 * @typedef {object} Traffic Counts since the server started; the arrays have one count for each latency bucket.
 * @property {number} uptimeMillis
 * @property {number[]} reads
 * @property {number[]} writes
 * @property {number[]} fsyncs
 * @property {number} failed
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
 * @property {string} id
 * @property {number} ringEpoch
 * @property {number} replicationFactor
 * @property {boolean} complete whether the leading manager answered; otherwise only the shard map is known
 * @property {boolean} paused
 * @property {string[]} problems
 * @property {string[]} notices
 * @property {number[]} bucketSeconds the upper bounds of all latency buckets but the last
 * @property {Manager[]} managers
 * @property {Server[]} servers
 * @property {Shard[]} shards
 * @property {Operation[]} operations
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

/** Longer than a server waits for a manager or a replica. */
const TIMEOUT_MILLIS = 15_000;

/** Puts s2 before s10. */
const labelOrder = new Intl.Collator("en", { numeric: true });

/** The server answered with an error. Any other exception means that it did not answer. */
export class Refusal extends Error {}

/** The server needs credentials, or does not accept those that it got. */
export class SignedOut extends Refusal {}

/** Only this variable holds the user's secret, so it ends with the page. */
let authorization = "";

/** @param {string} header empty for none */
export function authorize(header) {
    authorization = header;
}

/** @param {string} path */
async function get(path) {
    const headers = new Headers(authorization ? [["Authorization", authorization]] : []);
    const response = await fetch(path, { headers, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
    if (!response.ok) {
        const body = await response.json().catch(() => ({}));
        const message = body.error?.message ?? `HTTP status ${response.status}`;
        throw response.status === 401 ? new SignedOut(message) : new Refusal(message);
    }
    return response.json();
}

/** @returns {Promise<Cluster>} */
export async function fetchCluster() {
    /** @type {Cluster} */
    const cluster = await get("console/cluster");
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
    return get(`console/key?${new URLSearchParams({ key })}`);
}
