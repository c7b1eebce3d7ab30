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
  readonly style: SeriesStyle;
}

export type SeriesStyle = 'plain' | 'good' | 'bad' | 'other' | 'area';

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
const defaultPanelHeight = 210;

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

const escapeXml = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
const formatNumber = (number: number): string => number.toLocaleString('en-US');
/** Rounds to a tenth of a pixel, since more precision would be invisible. */
const px = (number: number): string => String(Math.round(number * 10) / 10);

class Drawing {
  readonly #parts: string[] = [];
  #y = titleHeight;

  constructor(chart: Chart) {
    const { title, label, panels, ticks, tickText = formatNumber } = chart;
    const [first = 0, last = 1] = [ticks[0], ticks.at(-1)];
    const xAt = (x: number): number =>
      left + ((x - first) / (last - first)) * (width - left - right);
    this.#text(left, 22, title, 'title');
    for (const panel of panels) this.#panel(panel, ticks.map(xAt), xAt);
    for (const tick of ticks) this.#text(xAt(tick), this.#y + 4, tickText(tick), 'tick', 'middle');
    this.#text((left + width - right) / 2, this.#y + 24, label, '', 'middle');
  }

  #text(x: number, y: number, text: string, className = '', anchor = 'start'): void {
    const classAttribute = className === '' ? '' : ` class="${className}"`;
    this.#parts.push(
      `<text x="${px(x)}" y="${px(y)}"${classAttribute} text-anchor="${anchor}">${escapeXml(text)}</text>`,
    );
  }

  #line(x1: number, y1: number, x2: number, y2: number, className: string): void {
    this.#parts.push(
      `<line class="${className}" x1="${px(x1)}" y1="${px(y1)}" x2="${px(x2)}" y2="${px(y2)}"/>`,
    );
  }

  #legend(series: readonly Series[]): void {
    let x = left;
    for (const { name, style } of series) {
      const y = this.#y + 10;
      if (style === 'area')
        this.#parts.push(
          `<rect class="area" x="${px(x)}" y="${px(y - 5)}" width="24" height="9"/>`,
        );
      else this.#line(x, y, x + 24, y, `line ${style}`);
      this.#text(x + 30, y + 4, name);
      x += 30 + name.length * 6.4 + 18;
    }
    this.#y += legendHeight;
  }

  #panel(panel: Panel, grid: readonly number[], xAt: (x: number) => number): void {
    const { label, top, ticks, series, height = defaultPanelHeight } = panel;
    this.#legend(series);
    const bottom = this.#y + height;
    const yAt = (y: number): number => bottom - (Math.min(y, top) / top) * height;
    for (const tick of ticks) {
      this.#line(left, yAt(tick), width - right, yAt(tick), 'grid');
      this.#text(left - 8, yAt(tick) + 4, formatNumber(tick), 'tick', 'end');
    }
    for (const x of grid) this.#line(x, this.#y, x, bottom, 'grid');
    const middle = this.#y + height / 2;
    this.#parts.push(
      `<text transform="translate(16 ${px(middle)}) rotate(-90)" text-anchor="middle">${escapeXml(label)}</text>`,
    );
    for (const { points, style } of series) {
      const path = points.map(([x, y]) => `${px(xAt(x))} ${px(yAt(y))}`).join('L');
      const [from, to] = [points[0]?.[0] ?? 0, points.at(-1)?.[0] ?? 0];
      this.#parts.push(
        style === 'area'
          ? `<path class="area" d="M${px(xAt(from))} ${px(bottom)}L${path}L${px(xAt(to))} ${px(bottom)}Z"/>`
          : `<path class="line ${style}" d="M${path}"/>`,
      );
    }
    this.#y = bottom + gap;
  }

  get text(): string {
    const height = this.#y + axisHeight - gap;
    return [
      `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${px(height)}" width="${width}" role="img">`,
      `<style>${styles}\n</style>`,
      `<rect class="back" width="${width}" height="${px(height)}"/>`,
      ...this.#parts,
      '</svg>\n',
    ].join('\n');
  }
}

export const renderSvg = (chart: Chart): string => new Drawing(chart).text;
