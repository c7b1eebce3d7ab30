/**
 * The sections of the HTML report that are tables or lists: models, coverage, mutants, individual
 * checks, problems and warnings.
 */
import { formatInteger, formatSeconds } from '../../../base/text/quantities.ts';
import { killedEdits } from '../../../results/verify/counts.ts';
import { plainVerdict } from '../../../results/verify/protocolChecks.ts';
import type { CoverageRow, Fact, ModelRow, MutantView } from '../../../report/views/reportPage.ts';
import { markup, noMarkup, truncateText, type Markup } from '../../../report/viewer/markup.ts';
import type { ShownCase } from '../shownCases.ts';
import type { Section } from './section.ts';

const messageMax = 20_000;

/** The verdicts and statuses of the JSON reports, by colour. */
const kindsByTone = {
  good: ['ok', 'passed', 'killed', 'proved'],
  bad: ['violation', 'failed', 'error', 'survived', 'refuted'],
  warn: ['unknown', 'undecided', 'interrupted'],
  dull: ['skipped', 'equivalent', 'complete', 'partial', 'invalid', 'not-searched'],
} as const;

type Kind = (typeof kindsByTone)[keyof typeof kindsByTone][number];

const words: Partial<Record<Kind, string>> = { passed: 'ok', undecided: 'inconclusive' };

export function badge(kind: Kind, text = words[kind] ?? kind): Markup {
  const [tone] = Object.entries(kindsByTone).find(([, kinds]) => kinds.some((it) => it === kind))!;
  return markup`<span class="badge ${tone}">${plainVerdict(text)}</span>`;
}

export function table(head: readonly string[], rows: readonly Markup[], className = ''): Markup {
  const cells = head.map((text) => markup`<th scope="col">${text}</th>`);
  return markup`<div class="scroll" tabindex="0"><table class="${className}"><thead><tr>${cells}</tr></thead><tbody>
${rows}</tbody></table></div>`;
}

export function factList(facts: readonly Fact[]): Markup {
  const items = facts.flatMap(([label, value]) =>
    value === '' ? [] : markup`<div><dt>${label}</dt><dd>${truncateText(value, 400)}</dd></div>`,
  );
  return items.length === 0 ? noMarkup : markup`<dl class="facts">${items}</dl>`;
}

const modelCounts = [
  ['States', 'distinct'],
  ['Depth', 'depth'],
  ['Transitions', 'edges'],
  ['Replayed', 'replayed'],
  ['Histories', 'histories'],
] as const;

export function modelSection(models: readonly ModelRow[]): Section {
  const counts = modelCounts.filter(([, field]) => models.some((row) => row[field]));
  const hasSearch = models.some(({ search }) => search);
  const titles = counts.map(([title]) => title);
  const head = ['Model', 'Verdict', ...(hasSearch ? ['Search'] : []), ...titles, 'Seconds'];
  const pieces = models.map((row) => {
    const search = hasSearch ? markup`<td class="why">${row.search}</td>` : noMarkup;
    const cells = counts.map(
      ([, field]) => markup`<td class="n">${row[field] ? formatInteger(row[field]) : '–'}</td>`,
    );
    return markup`<tr><th scope="row">${row.name}</th><td>${badge(row.kind, row.verdict)}</td>${search}
${cells}<td class="n">${formatSeconds(row.seconds)}</td></tr>
`;
  });
  const frame = (rows: readonly Markup[]): Markup =>
    table(head, rows, hasSearch ? 'models searches' : 'models');
  const count = models.length;
  return { id: 'models', title: 'Models', count, pieces, frame, pluralNoun: 'models' };
}

/**
 * Renders a fraction as a bar. It is hidden from screen readers, as the number is shown beside it.
 */
export function bar(part: number, total: number): Markup {
  const share = total === 0 ? 0 : Math.min(1, part / total);
  const tone = part < total ? 'part' : 'full';
  return markup`<svg class="bar ${tone}" viewBox="0 0 100 6" preserveAspectRatio="none" aria-hidden="true"><rect class="whole" width="100" height="6"/><rect class="share" width="${(100 * share).toFixed(2)}" height="6"/></svg>`;
}

export function coverageSection(rows: readonly CoverageRow[]): Section {
  const byGroup = Map.groupBy(rows, ({ group }) => group);
  const pieces = [...byGroup].map(([group, list]) => {
    const reached = list.filter((row) => row.reached > 0).length;
    const lines = list.map(coverageRow);
    return markup`<div class="group"><h3>${group} <span class="muted">${reached} of ${list.length} actions reached</span></h3>
${table(['Action', 'Reached', 'Transitions', 'Share'], lines, 'coverage')}</div>
`;
  });
  const frame = (parts: readonly Markup[]): Markup => markup`<div class="groups">${parts}</div>`;
  const count = rows.length;
  return { id: 'coverage', title: 'Coverage', count, pieces, frame, pluralNoun: 'groups' };
}

function coverageRow({ action, edges, reached }: CoverageRow): Markup {
  const neverBadge =
    reached === 0 ? markup` <span class="badge bad">never reached</span>` : undefined;
  return markup`<tr><th scope="row" class="code">${action}${neverBadge}</th><td class="n">${formatInteger(reached)}</td>
<td class="n">${formatInteger(edges)}</td><td class="wide">${bar(reached, edges)}</td></tr>
`;
}

export function mutantSection(mutants: readonly MutantView[]): Section {
  const head = ['Mutant', 'Verdict', 'What it does', 'Caught by', 'Why'];
  const worstFirst = ['survived', 'error', 'skipped', 'equivalent', 'killed'];
  const sorted = worstFirst.flatMap((wanted) => mutants.filter((it) => it.verdict === wanted));
  const pieces = sorted.map(
    (
      row,
    ) => markup`<tr data-verdict="${row.verdict}"><th scope="row">${row.id}</th><td>${badge(row.verdict)}</td>
<td>${truncateText(row.description, 400)}<span class="path">${row.file}</span></td><td>${row.by}</td><td class="why">${truncateText(row.reason, 600)}</td></tr>
`,
  );
  const filterButtons = worstFirst.flatMap((verdict) => {
    const count = mutants.filter((item) => item.verdict === verdict).length;
    if (count === 0) return [];
    return [markup`<button type="button" data-filter="${verdict}">${verdict} ${count}</button>`];
  });
  const { part: killed, whole } = killedEdits(mutants);
  const frame = (
    rows: readonly Markup[],
  ): Markup => markup`<div class="filters" role="group" aria-label="Filter mutants"><button type="button" data-filter="" aria-pressed="true">all ${mutants.length}</button>${filterButtons}
<input type="search" placeholder="Find" aria-label="Find mutants by text"></div>
<p class="score">${bar(killed, whole)}<span>${killed} of ${whole} killed</span></p>
${table(head, rows, 'mutants')}`;
  return { id: 'mutants', title: 'Mutants', count: whole, pieces, frame, pluralNoun: 'mutants' };
}

export function caseSection(cases: readonly ShownCase[]): Section {
  const order = ['failed', 'error', 'unknown', 'skipped', 'passed'];
  const sorted = [...mergeSkippedCases(cases)].sort(
    (a, b) => order.indexOf(a.verdict) - order.indexOf(b.verdict),
  );
  const hasMessages = sorted.some(({ message, details }) => message || details);
  const hasSeconds = sorted.some(({ seconds }) => seconds !== undefined);
  const pieces = sorted.map((item) => {
    const { group, name, verdict, message, details, seconds: time } = item;
    const detailsMarkup =
      details === ''
        ? undefined
        : markup`<details><summary>Details</summary><pre>${truncateText(details, messageMax)}</pre></details>`;
    const messageCell = markup`<td>${truncateText(message, 600)}${detailsMarkup}</td>`;
    const secondsCell = markup`<td class="n">${time === undefined ? '' : formatSeconds(time)}</td>`;
    return markup`<tr><td>${badge(verdict)}</td><td>${group}</td><th scope="row">${name}</th>
${hasMessages ? messageCell : noMarkup}${hasSeconds ? secondsCell : noMarkup}</tr>
`;
  });
  const head = [
    'Verdict',
    'Group',
    'Check',
    ...(hasMessages ? ['Message'] : []),
    ...(hasSeconds ? ['Seconds'] : []),
  ];
  const frame = (rows: readonly Markup[]): Markup =>
    table(head, rows, hasSeconds ? 'cases timed' : 'cases');
  const count = cases.length;
  return { id: 'checks', title: 'Checks', count, pieces, frame, pluralNoun: 'checks' };
}

const mergedCasesMin = 4;

/**
 * Merges the cases that were skipped for the same reason into one row. Otherwise a hundred
 * unselected models would bury the few that ran.
 */
function mergeSkippedCases(cases: readonly ShownCase[]): ShownCase[] {
  const skipped = cases.filter(({ verdict }) => verdict === 'skipped');
  const byReason = Map.groupBy(skipped, ({ message }) => message);
  const rows = [...byReason].flatMap(([message, list]): ShownCase[] => {
    if (list.length < mergedCasesMin) return list;
    const details = list.map(({ name }) => name).join('\n');
    const name = `${formatInteger(list.length)} checks`;
    return [{ group: 'skipped', name, verdict: 'skipped', message, details }];
  });
  return [...cases.filter(({ verdict }) => verdict !== 'skipped'), ...rows];
}
