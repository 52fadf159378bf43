// The form for signing in, which replaces the cluster while the server asks for credentials.

import { authorize, fetchCluster, Refusal, SignedOut } from "./api.js";
import { byId, input, render } from "./dom.js";

export const isSignedOut = () => !byId("sign-in").hidden;

/** @param {string} reason empty if nobody was signed in */
export function showSignIn(reason) {
    authorize("");
    showForm(true);
    ["connection", "origin", "user", "found"].forEach(id => render(id));
    render("refusal", reason);
    input("name").focus();
}

/** @param {boolean} shown */
function showForm(shown) {
    byId("sign-in").hidden = !shown;
    byId("sign-out").hidden = shown;
    // A link cannot carry the credentials.
    byId("metrics").hidden = true;
}

/**
 * @param {string} user
 * @param {string} secret
 */
function headerOf(user, secret) {
    if (/^rkv\.[!-~]+$/.test(secret.trim()) && (!user || secret.includes(`rkv.${user}.`))) {
        return `Bearer ${secret.trim()}`;
    }
    return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${secret}`)))}`;
}

/** Tries the credentials in the form, and returns the cluster if they are accepted. */
export async function signIn() {
    authorize(headerOf(input("name").value.trim(), input("secret").value));
    input("secret").value = "";
    render("refusal");
    try {
        const cluster = await fetchCluster();
        showForm(false);
        return cluster;
    } catch (error) {
        const other = error instanceof Refusal ? error.message : `${location.host} does not answer.`;
        showSignIn(error instanceof SignedOut ? "The user, password or token is wrong." : other);
        return undefined;
    }
}
