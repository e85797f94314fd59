// Shows the values of a graph or of a bar under the pointer. Each chart also has them as text.
import { tr } from "./dom.js";

const MARGIN = 12;

const [label, crosshair] = ["readout", "crosshair"].map((className) => Object.assign(document.createElement("div"), { className, ariaHidden: "true" }));

/**
 * Returns the time and the value of each line. `graph.rs` writes the data.
 * @param {string} data
 * @param {number} position From 0 to 1.
 */
function describe(data, position) {
  /** @type {{ from: number, until: number, step: number, suffix: string, lines: [string, (number | null)[]][] }} */
  const { from, until, step, suffix, lines } = JSON.parse(data);
  const index = Math.floor((position * (until - from)) / step);
  const timeZone = localStorage.getItem("opsdeck_zone") === "utc" ? "UTC" : undefined;
  const time = new Date((from + index * step) * 1000).toLocaleTimeString("en-GB", { timeZone });
  const format = (/** @type {number} */ value) => value.toLocaleString(document.documentElement.lang, { maximumFractionDigits: value < 10 ? 2 : 0 }) + suffix;
  const texts = lines.map(([name, values]) => {
    const value = values[index];
    return `${name}: ${typeof value === "number" ? format(value) : tr("no data")}`;
  });
  return [time, ...texts].join("\n");
}

function hide() {
  label.remove();
  crosshair.remove();
}

/** @param {PointerEvent} event */
function show({ target, clientX, clientY }) {
  const chart = target instanceof Element ? target.closest("[data-series], [data-value]") : null;
  if (!chart) return hide();
  const { left, top, width, height } = chart.getBoundingClientRect();
  const series = chart.getAttribute("data-series");
  label.textContent = series ? describe(series, Math.min(Math.max((clientX - left) / width, 0), 0.9999)) : chart.getAttribute("data-value");
  document.body.append(label);
  const fitsRight = clientX + MARGIN + label.offsetWidth < document.documentElement.clientWidth;
  const x = fitsRight ? clientX + MARGIN : Math.max(0, clientX - MARGIN - label.offsetWidth);
  // The content security policy blocks the attribute `style`, but not these properties.
  Object.assign(label.style, { left: `${x}px`, top: `${clientY - MARGIN - label.offsetHeight}px` });
  if (!series) return crosshair.remove();
  Object.assign(crosshair.style, { left: `${clientX}px`, top: `${top}px`, height: `${height}px` });
  document.body.append(crosshair);
}

addEventListener("pointermove", show);
addEventListener("pointerdown", show);
addEventListener("scroll", hide, { capture: true });
addEventListener("keydown", hide);
addEventListener("popstate", hide);
