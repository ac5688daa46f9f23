/**
 * Status icons for the page and its favicon. Each state has its own shape, for colour-blind
 * readers.
 */
import type { CrmMonRowSeverity } from "../../crm_mon/mod.ts";
import type { Severity } from "../../../model/mod.ts";

export type StatusIconKind = CrmMonRowSeverity | "note" | "arrow";

/**
 * The SVG path of each status icon, in a 16×16 box: a circle with a tick (good), a triangle
 * (moving), an octagon with a cross (bad), a ring (off), two bars (note) and an arrow.
 */
const SHAPES: Readonly<Record<StatusIconKind, string>> = {
  good: "M8 0a8 8 0 1 0 0 16A8 8 0 0 0 8 0M7 12 3 8l1.5-1.5L7 9l4.5-4.5L13 6z",
  moving: "M8 0 0 15h16zM7 5h2v5H7zM7 11.5h2v2H7z",
  bad:
    "M5 0h6l5 5v6l-5 5H5l-5-5V5zM8 6.5 5.5 4 4 5.5 6.5 8 4 10.5 5.5 12 8 9.5l2.5 2.5L12 10.5 9.5 8 12 5.5 10.5 4z",
  off: "M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1m0 2a5 5 0 1 1 0 10A5 5 0 0 1 8 3",
  note: "M2 1h12v14H2zM5 4v8h2V4zM9 4v8h2V4z",
  arrow: "M1 6h7V2l7 6-7 6v-4H1z",
};

export const StatusIcon = ({ tone }: { tone: StatusIconKind }) => (
  <svg class={`mark ${tone}`} aria-hidden="true">
    <use href={`#${tone}`} />
  </svg>
);

/** The SVG symbols that the status icons refer to. A page includes them once. */
export const StatusIconSymbols = () => (
  <svg class="shapes" aria-hidden="true">
    {Object.entries(SHAPES).map(([tone, shape]) => (
      <symbol id={tone} viewBox="0 0 16 16">
        <path fill-rule="evenodd" d={shape} />
      </symbol>
    ))}
  </svg>
);

export const SEVERITY_ICON_KINDS: Readonly<Record<Severity, StatusIconKind>> = {
  critical: "bad",
  warning: "moving",
  notice: "note",
};

const ICON_COLOURS: Readonly<Record<StatusIconKind, string>> = {
  good: "#1a8f5a",
  moving: "#d98e00",
  bad: "#d0342c",
  off: "#7a828e",
  note: "#3f78c9",
  arrow: "#7a828e",
};

/** Returns the favicon as a data URL. */
export const faviconOf = (tone: StatusIconKind): string =>
  `data:image/svg+xml,${
    encodeURIComponent(
      `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">` +
        `<path fill="${ICON_COLOURS[tone]}" fill-rule="evenodd" d="${SHAPES[tone]}"/></svg>`,
    )
  }`;
