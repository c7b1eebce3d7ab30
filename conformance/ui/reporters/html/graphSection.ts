/**
 * The state graph section of the HTML report. A small graph is drawn, with links to a list of its
 * states. A large graph is summarized by its edges per action and its out-degrees.
 */
import { shorten } from '../../../base/text/shorten.ts';
import { formatInteger } from '../../../base/text/quantities.ts';
import { drawnStatesMax } from '../../../results/graphView.ts';
import type { GraphView, GraphNode } from '../../../results/graphView.ts';
import { markup, noMarkup, truncateText, type Markup } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';
import { bar } from './tables.ts';

const valueMax = 1_000;

export async function graphSection(graphs: readonly GraphView[], scope: string): Promise<Section> {
  const pieces: Markup[] = [];
  for (const [index, graph] of graphs.entries())
    pieces.push(await graphArticle(graph, `${scope}g${index}`));
  const [id, title] = ['graph', 'State graph'];
  return { id, title, count: graphs.length, pieces, pluralNoun: 'graphs' };
}

async function graphArticle(graph: GraphView, id: string): Promise<Markup> {
  const { name, states, edges, actions, nodes = [] } = graph;
  const isDrawable = nodes.length > 0 && nodes.length <= drawnStatesMax;
  const sizeText = `${formatInteger(states)} states, ${formatInteger(edges)} transitions`;
  const body = isDrawable ? await drawingPanel(graph) : summaryTables(graph);
  const actionButtons = isDrawable
    ? actions.map(
        ({ action, edges: count }) =>
          markup`<button type="button" data-action="${action}">${action} <span class="muted">${formatInteger(count)}</span></button>`,
      )
    : [];
  const actionFilters =
    actionButtons.length === 0
      ? noMarkup
      : markup`<div class="filters actions" role="group" aria-label="Highlight an action">${actionButtons}</div>`;
  return markup`<article class="stategraph" id="${id}"><h3>${name} <span class="muted">${sizeText}</span></h3>
${actionFilters}${body}</article>
`;
}

async function drawingPanel(graph: GraphView): Promise<Markup> {
  const { nodes = [] } = graph;
  const picture = await graphDrawing(graph);
  return markup`<div class="controls"><button type="button" data-zoom="fit">Fit</button><button type="button" data-zoom="out" aria-label="Smaller">−</button><button type="button" data-zoom="in" aria-label="Larger">+</button></div>
<div class="panes"><div class="canvas" tabindex="0" aria-label="State graph, scrollable">${picture}</div><div class="details picked" aria-live="polite"><p class="muted">Choose a state to see it.</p></div></div>
<details class="states"><summary>All ${nodes.length} states</summary><ol>${nodes.map(stateItem)}</ol></details>`;
}

function stateItem({ id, initial, state }: GraphNode): Markup {
  const pairs = Object.entries(state).map(
    ([name, value]) =>
      markup`<dt>${name}</dt><dd><code>${truncateText(value, valueMax)}</code></dd>`,
  );
  return markup`<li data-state="${id}"><h4>State ${id}${initial ? markup` <span class="badge dull">initial</span>` : noMarkup}</h4><dl>${pairs}</dl></li>`;
}

function summaryTables({ actions, edges, degrees = [] }: GraphView): Markup {
  const rows = actions.map(
    ({ action, edges: count }) =>
      markup`<tr><th scope="row" class="code">${action}</th><td class="n">${formatInteger(count)}</td><td class="wide">${bar(count, edges)}</td></tr>`,
  );
  const maxStates = degrees.reduce((max, { states }) => Math.max(max, states), 0);
  const degreeRows = degrees.map(
    ({ degree, states }) =>
      markup`<tr><th scope="row">${degree}</th><td class="n">${formatInteger(states)}</td><td class="wide">${bar(states, maxStates)}</td></tr>`,
  );
  const histogram =
    degreeRows.length === 0
      ? noMarkup
      : markup`<div class="scroll"><table class="plainbars"><thead><tr><th>Steps from a state</th><th>States</th><th></th></tr></thead><tbody>${degreeRows}</tbody></table></div>`;
  return markup`<div class="groups"><div class="scroll"><table class="plainbars"><thead><tr><th>Action</th><th>Transitions</th><th></th></tr></thead><tbody>${rows}</tbody></table></div>${histogram}</div>`;
}

const labelledArrowsMax = 90;
const labelMax = 24;
const titleMax = 2_000;
const fontSize = 9;

/** All steps from one state to another, which are drawn as a single arrow. */
interface ArrowBundle {
  readonly from: number;
  readonly to: number;
  readonly labels: string[];
}

/**
 * Graphviz only computes positions. It sees numbers, and placeholders as wide as the labels, but never
 * text from the spec: the SVG is written here.
 */
export async function graphDrawing(graph: GraphView): Promise<Markup> {
  const { nodes = [], arrows = [] } = graph;
  const bundles = bundleArrows(arrows);
  const hasLabels = bundles.length <= labelledArrowsMax;
  const { Graphviz } = await import('@hpcc-js/wasm-graphviz');
  const graphviz = await Graphviz.load();
  const layout = JSON.parse(
    graphviz.layout(toDot(nodes, bundles, hasLabels), 'json', 'dot'),
  ) as GraphvizLayout;
  const [, , width = 0, height = 0] = parseNumbers(layout.bb);
  const toSvgPoint = ([x = 0, y = 0]: readonly number[]): string =>
    `${x.toFixed(1)} ${(height - y).toFixed(1)}`;
  const arrowMarkup = (layout.edges ?? []).map((edge) => arrow(edge, bundles, toSvgPoint));
  const initial = new Set(nodes.filter((node) => node.initial).map(({ id }) => id));
  const stateCircles = (layout.objects ?? []).map((object, index) => {
    const id = Number(object.name.slice(1));
    const [x = 0, y = 0] = parseNumbers(object.pos);
    return markup`<g class="state${initial.has(id) ? ' initial' : ''}" data-state="${id}" role="button" tabindex="${index === 0 ? 0 : -1}" aria-label="State ${id}" transform="translate(${toSvgPoint([x, y])})"><circle r="11"/><text>${id}</text></g>`;
  });
  const [w, h] = [Math.ceil(width) + 8, Math.ceil(height) + 8];
  return markup`<svg class="graph" width="${w}" height="${h}" viewBox="-4 -4 ${w} ${h}" role="group" aria-label="State graph">${arrowMarkup}${stateCircles}</svg>`;
}

function bundleArrows(arrows: NonNullable<GraphView['arrows']>): ArrowBundle[] {
  const bundles = new Map<string, ArrowBundle>();
  for (const { from, to, label } of arrows) {
    const key = `${from} ${to}`;
    const known = bundles.get(key);
    if (known === undefined) bundles.set(key, { from, to, labels: [label] });
    else known.labels.push(label);
  }
  return [...bundles.values()];
}

function toDot(
  nodes: NonNullable<GraphView['nodes']>,
  bundles: readonly ArrowBundle[],
  hasLabels: boolean,
): string {
  const lines = nodes.map(({ id }) => `n${id};`);
  for (const [index, bundle] of bundles.entries()) {
    const label = hasLabels ? `,label="${'x'.repeat(labelOf(bundle).length)}"` : '';
    lines.push(`n${bundle.from}->n${bundle.to}[comment="${index}"${label}];`);
  }
  return `digraph{nslimit=2;nslimit1=2;mclimit=0.4;nodesep=0.25;ranksep=0.4;node[shape=circle,fixedsize=true,width=0.31,label=""];
edge[fontname="Courier",fontsize=${fontSize},arrowsize=0.6];${lines.join('\n')}}`;
}

function labelOf({ labels }: ArrowBundle): string {
  const [first = ''] = labels;
  const name = shorten(first, labelMax);
  return labels.length > 1 ? `${name} +${labels.length - 1}` : name;
}

interface GraphvizLayout {
  readonly bb: string;
  readonly objects?: readonly { readonly name: string; readonly pos: string }[];
  readonly edges?: readonly GraphvizEdge[];
}

interface GraphvizEdge {
  readonly comment: string;
  readonly pos: string;
  readonly lp?: string;
}

type ToSvgPoint = (point: readonly number[]) => string;

/**
 * Draws an edge from Graphviz's spline format: the tip as `e,x,y`, then a start point and groups of
 * three control points.
 */
function arrow(
  { comment, pos, lp }: GraphvizEdge,
  bundles: readonly ArrowBundle[],
  toSvgPoint: ToSvgPoint,
): Markup {
  const bundle = bundles[Number(comment)];
  if (bundle === undefined) return noMarkup;
  const parts = pos.split(' ');
  const tip = parts.find((part) => part.startsWith('e,'));
  const points = parts.filter((part) => !/^[es],/.test(part)).map(parseNumbers);
  const [start = [0, 0], ...rest] = points;
  const line = `M${toSvgPoint(start)}C${rest.map(toSvgPoint).join(' ')}`;
  const end =
    tip === undefined
      ? noMarkup
      : arrowhead(points.at(-1) ?? start, parseNumbers(tip.slice(2)), toSvgPoint);
  const label =
    lp === undefined
      ? noMarkup
      : markup`<text transform="translate(${toSvgPoint(parseNumbers(lp))})">${labelOf(bundle)}</text>`;
  const actions = [...new Set(bundle.labels.map(actionOf))].join(' ');
  return markup`<g class="step" data-actions="${actions}" data-from="${bundle.from}" data-to="${bundle.to}"><title>${truncateText(bundle.labels.join('\n'), titleMax)}</title><path d="${line}"/>${end}${label}</g>`;
}

function arrowhead(from: readonly number[], to: readonly number[], toSvgPoint: ToSvgPoint): Markup {
  const [[x1 = 0, y1 = 0], [x2 = 0, y2 = 0]] = [from, to];
  const length = Math.hypot(x2 - x1, y2 - y1) || 1;
  const [dx, dy] = [(2.6 * (x2 - x1)) / length, (2.6 * (y2 - y1)) / length];
  return markup`<path class="tip" d="M${toSvgPoint([x2, y2])}L${toSvgPoint([x1 - dy, y1 + dx])}L${toSvgPoint([x1 + dy, y1 - dx])}z"/>`;
}

/** The action name in a label, without its arguments. */
function actionOf(label: string): string {
  return /^[^\s(]+/.exec(label)?.[0] ?? '';
}

function parseNumbers(text: string): number[] {
  return text.split(',').map(Number);
}
