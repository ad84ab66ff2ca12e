// Formats numbers and bytes for display. A missing value is shown as a dash.

const missing = value => value === null || value === undefined || Number.isNaN(value);
const digits = value => String(Number(value.toPrecision(value >= 1000 ? 4 : 3)));

function scaled(value, step, units) {
  if (missing(value)) return "–";
  let unit = 0;
  for (; value >= 999.5 && unit < units.length - 1; unit++) value /= step;
  return digits(value) + units[unit];
}

export const count = value => scaled(value > 0 && value < 10 ? Math.round(value * 100) / 100 : value, 1000, ["", "k", "M", "G", "T"]);
export const exact = value => missing(value) ? "–" : Number(value).toLocaleString("en");
export const bytes = value => scaled(value, 1024, [" B", " KB", " MB", " GB", " TB"]);
export const percent = share => missing(share) ? "–" : Number((100 * share).toFixed(1)) + "%";
export const plural = (n, noun) => `${exact(n)} ${noun}${n === 1 ? "" : "s"}`;
export const clock = ms => new Date(ms).toLocaleTimeString("en-GB");
export const dateTime = ms => new Date(ms).toLocaleString("sv-SE"); // 2026-05-01 14:29:07, as panda restore takes it
export const nanoseconds = value => missing(value) ? "–" : seconds(value / 1e9);

export function seconds(value) {
  if (value === 0) return "0 s";
  return value >= 120 ? span(value) : scaled(missing(value) ? null : value * 1e9, 1000, [" ns", " µs", " ms", " s"]);
}

export function span(s) {
  const [d, h, m] = [Math.floor(s / 86400), Math.floor(s / 3600) % 24, Math.floor(s / 60) % 60];
  return d ? `${d} d${h ? ` ${h} h` : ""}` : h ? `${h} h${m ? ` ${m} min` : ""}` : m ? `${m} min` : `${Math.floor(s)} s`;
}

// Keys and values are "binary strings", with one character for each byte.

export const binary = text => Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join("");

// decode returns the text that a binary string holds, or null if it is not printable UTF-8.
export function decode(raw) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(Uint8Array.from(raw, c => c.charCodeAt(0)));
    return /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\u202a-\u202e\u2066-\u2069]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

// printable shows a binary string as text, or with \xNN for the bytes that are not printable ASCII.
export const printable = raw => decode(raw) ?? raw.replace(/[^ -~]|\\/g, c => "\\x" + c.charCodeAt(0).toString(16).padStart(2, "0"));
