// Formats numbers for display. NaN stands for an unknown value.

const UNKNOWN = "\u2013";
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** @param {number} value */
export function count(value) {
    if (Number.isNaN(value)) {
        return UNKNOWN;
    }
    return value < 1e6 ? whole.format(value > 0 ? Math.max(1, value) : 0) : compact.format(value);
}

/** @type {(value: number, noun: string) => string} */
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** @param {number} value */
export function bytes(value) {
    const unit = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
    return Number.isNaN(value) ? UNKNOWN : `${short.format(value / 1024 ** unit)} ${BYTE_UNITS[unit]}`;
}

/** @param {number} seconds */
export function latency(seconds) {
    if (Number.isNaN(seconds)) {
        return UNKNOWN;
    }
    const millis = seconds * 1000;
    return seconds >= 1 ? `${seconds.toFixed(1)} s` : `${millis.toFixed(millis < 1 ? 2 : millis < 10 ? 1 : 0)} ms`;
}

/** @param {number} millis */
export function age(millis) {
    const seconds = Math.round(millis / 1000);
    if (seconds < 120) {
        return `${seconds} s`;
    }
    return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** @type {(constant: string) => string} Turns MOVE_REPLICA into "Move replica". */
export const words = constant => constant.charAt(0) + constant.slice(1).toLowerCase().replaceAll("_", " ");

/** @type {(text: string) => string} Escapes control characters, and those that reorder the text around them. */
export const visible = text =>
    text.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, c => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** Says how old a panel is that does not update itself. */
export const readAt = () => `read at ${new Date().toLocaleTimeString()}`;
