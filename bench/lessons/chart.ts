/**
 * Draws line charts with a shared x axis as SVG, for both light and dark themes.
 *
 * Invariants:
 * - The same data always produces the same SVG text.
 * - Every axis is labelled with its quantity and unit.
 */
export interface Series {
  readonly name: string;
  readonly points: readonly (readonly [x: number, y: number])[];
  /** The CSS class of the series, defined in `styles`. */
  readonly style: Look;
}

export type Look = 'plain' | 'good' | 'bad' | 'other' | 'area';

export interface Panel {
  /** The label of the y axis, including its unit. */
  readonly label: string;
  readonly top: number;
  readonly ticks: readonly number[];
  readonly series: readonly Series[];
  readonly height?: number;
}

export interface Chart {
  readonly title: string;
  readonly label: string;
  readonly ticks: readonly number[];
  readonly panels: readonly Panel[];
  /** Formats a tick of the x axis. */
  readonly tickText?: (x: number) => string;
}

const width = 760;
const left = 74;
const right = 20;
const titleHeight = 34;
const legendHeight = 22;
const gap = 16;
const axisHeight = 50;
const usualHeight = 210;

/** Lines differ in dash pattern as well as in colour. */
const styles = `
  text { font: 13px system-ui, sans-serif; fill: #24292f }
  .title { font-size: 16px; font-weight: 600 }
  .tick { font-size: 12px; fill: #57606a }
  .back { fill: #ffffff }
  .grid { stroke: #d8dee4; stroke-width: 1 }
  .line { fill: none; stroke-width: 2.2; stroke-linejoin: round }
  .plain { stroke: #57606a; stroke-dasharray: 5 4 }
  .good { stroke: #0969da }
  .bad { stroke: #cf222e }
  .other { stroke: #bc4c00; stroke-dasharray: 10 4 }
  .area { fill: #cf222e; fill-opacity: 0.25; stroke: #cf222e; stroke-width: 1 }
  @media (prefers-color-scheme: dark) {
    text { fill: #e6edf3 }
    .tick { fill: #9198a1 }
    .back { fill: #0d1117 }
    .grid { stroke: #30363d }
    .plain { stroke: #9198a1 }
    .good { stroke: #58a6ff }
    .bad { stroke: #ff7b72 }
    .other { stroke: #f0883e }
    .area { fill: #ff7b72; stroke: #ff7b72 }
  }`;

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
const shown = (number: number): string => number.toLocaleString('en-US');
/** Rounds to a tenth of a pixel, since more precision would be invisible. */
const at = (number: number): string => String(Math.round(number * 10) / 10);

class Drawing {
  readonly #parts: string[] = [];
  #y = titleHeight;

  constructor(chart: Chart) {
    const { title, label, panels, ticks, tickText = shown } = chart;
    const [first = 0, last = 1] = [ticks[0], ticks.at(-1)];
    const xAt = (x: number): number =>
      left + ((x - first) / (last - first)) * (width - left - right);
    this.#text(left, 22, title, 'title');
    for (const panel of panels) this.#panel(panel, ticks.map(xAt), xAt);
    for (const tick of ticks) this.#text(xAt(tick), this.#y + 4, tickText(tick), 'tick', 'middle');
    this.#text((left + width - right) / 2, this.#y + 24, label, '', 'middle');
  }

  #text(x: number, y: number, text: string, kind = '', anchor = 'start'): void {
    const named = kind === '' ? '' : ` class="${kind}"`;
    this.#parts.push(
      `<text x="${at(x)}" y="${at(y)}"${named} text-anchor="${anchor}">${escaped(text)}</text>`,
    );
  }

  #line(x1: number, y1: number, x2: number, y2: number, kind: string): void {
    this.#parts.push(
      `<line class="${kind}" x1="${at(x1)}" y1="${at(y1)}" x2="${at(x2)}" y2="${at(y2)}"/>`,
    );
  }

  #legend(series: readonly Series[]): void {
    let x = left;
    for (const { name, style } of series) {
      const y = this.#y + 10;
      if (style === 'area')
        this.#parts.push(
          `<rect class="area" x="${at(x)}" y="${at(y - 5)}" width="24" height="9"/>`,
        );
      else this.#line(x, y, x + 24, y, `line ${style}`);
      this.#text(x + 30, y + 4, name);
      x += 30 + name.length * 6.4 + 18;
    }
    this.#y += legendHeight;
  }

  #panel(panel: Panel, grid: readonly number[], xAt: (x: number) => number): void {
    const { label, top, ticks, series, height = usualHeight } = panel;
    this.#legend(series);
    const bottom = this.#y + height;
    const yAt = (y: number): number => bottom - (Math.min(y, top) / top) * height;
    for (const tick of ticks) {
      this.#line(left, yAt(tick), width - right, yAt(tick), 'grid');
      this.#text(left - 8, yAt(tick) + 4, shown(tick), 'tick', 'end');
    }
    for (const x of grid) this.#line(x, this.#y, x, bottom, 'grid');
    const middle = this.#y + height / 2;
    this.#parts.push(
      `<text transform="translate(16 ${at(middle)}) rotate(-90)" text-anchor="middle">${escaped(label)}</text>`,
    );
    for (const { points, style } of series) {
      const path = points.map(([x, y]) => `${at(xAt(x))} ${at(yAt(y))}`).join('L');
      const [from, to] = [points[0]?.[0] ?? 0, points.at(-1)?.[0] ?? 0];
      this.#parts.push(
        style === 'area'
          ? `<path class="area" d="M${at(xAt(from))} ${at(bottom)}L${path}L${at(xAt(to))} ${at(bottom)}Z"/>`
          : `<path class="line ${style}" d="M${path}"/>`,
      );
    }
    this.#y = bottom + gap;
  }

  get text(): string {
    const height = this.#y + axisHeight - gap;
    return [
      `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${at(height)}" width="${width}" role="img">`,
      `<style>${styles}\n</style>`,
      `<rect class="back" width="${width}" height="${at(height)}"/>`,
      ...this.#parts,
      '</svg>\n',
    ].join('\n');
  }
}

export const svgOf = (chart: Chart): string => new Drawing(chart).text;
