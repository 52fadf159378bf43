// What the leading manager has recorded lately.

import { html, render } from "./dom.js";
import { visible } from "./format.js";

/** @import { Cluster } from "./api.js" */

/** @param {number} millis */
function time(millis) {
    const date = new Date(millis);
    const isToday = date.toDateString() === new Date().toDateString();
    return html("time", { class: "faint", datetime: date.toISOString() }, isToday ? date.toLocaleTimeString() : date.toLocaleString());
}

/** @param {Cluster} cluster without events, the last ones stay */
export function renderEvents({ events, isAdmin }) {
    if (!isAdmin) {
        render("events", html("li", { class: "faint" }, "Only admins see the events."));
    } else if (events) {
        render("events", ...[...events].reverse().map(event => html("li", {}, time(event.millis), html("span", {}, visible(event.text)))));
    }
}
