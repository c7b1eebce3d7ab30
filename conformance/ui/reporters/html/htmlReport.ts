/**
 * Renders the report as one self-contained HTML file. Its Content Security Policy forbids all
 * network requests.
 *
 * Invariants:
 * - All text is escaped.
 * - Failures come first. Neither they nor warnings are ever collapsed.
 * - If the report would exceed its size limit, whole items are omitted, starting with the least
 *   important, and a note says how many.
 */
import { h } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import { verdictWordOf } from '../../../report/text/outcomeText.ts';
import { pageOf, shownCases } from '../shownCases.ts';
import { browserScript } from '../../../report/viewer/browserScript.ts';
import { InlineScript, scriptHash } from '../../../report/viewer/pageShell.tsx';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { leftOutGroup } from '../../../report/outcomes/verifyCases.ts';
import type { Overview, PageSections, ReportPage } from '../../../report/views/reportPage.ts';
import {
  combinationsSection,
  harnessSection,
  historySection,
  proofSection,
} from './articleSections.ts';
import { conclusionSections } from './conclusionSections.ts';
import { graphSection } from './graphSection.ts';
import { Markup, markup, noMarkup, truncateText } from '../../../report/viewer/markup.ts';
import { omissionSection, protocolId, protocolTable, sampleFigure } from './overview.ts';
import { pageScript } from './pageScript.ts';
import { pageStyle } from './pageStyle.ts';
import { errorSections, warningSections } from './problemSections.ts';
import { renderWithinBudget, type Section } from './section.ts';
import {
  badge,
  caseSection,
  coverageSection,
  factList,
  modelSection,
  mutantSection,
} from './tables.ts';
import { traceSection } from './traceSection.tsx';

export const reportBytesMax = 8_000_000;
/** The space that is reserved for each section's heading and its note about omitted items. */
const sectionBytesMin = 1_000;

/** The order in which sections get space from the size budget, so the last is truncated first. */
const budgetOrder = [
  'problems',
  'gaps',
  'warnings',
  'omissions',
  'counterexamples',
  'established',
  'models',
  'proofs',
  'code',
  'coverage',
  'checks',
  'mutants',
  'harnesses',
  'combinations',
  'histories',
  'graph',
];

/** With more protocols than this, the overview has narrow rows and two columns below them. */
const roomyProtocolsMax = 4;
/** The widths of the sample's timeline, in pixels, until its script measures the page. */
const sampleWidths = { roomy: 1_200, dense: 770 };

interface Layout {
  readonly sections: readonly Section[];
  /** Arranges the sections, which `render` fits to the size limit. */
  readonly body: (render: (section: Section) => Markup) => Markup;
}

export async function htmlReport(outcome: Outcome, bytesMax = reportBytesMax): Promise<string> {
  const page = pageOf(outcome);
  const { sections, body } = await (page.overview
    ? overviewLayout(page, page.overview, outcome)
    : flatLayout(page, outcome));
  const documentWith = (render: (section: Section) => Markup): Markup =>
    renderDocument(page, verdictWordOf(outcome.exitCode, outcome.isExplanation), body(render));
  const emptyDocument = documentWith(() => noMarkup);
  let bytesLeft = bytesMax - emptyDocument.bytes - sectionBytesMin * sections.length;
  const html = new Map<Section, Markup>();
  const rank = ({ id, scope }: Section): number => {
    // The reader has the source anyway, so it comes even after the details of each protocol.
    if (id === 'source') return 2 * budgetOrder.length;
    return budgetOrder.indexOf(id) + (scope === undefined ? 0 : budgetOrder.length);
  };
  for (const section of sections.toSorted((a, b) => rank(a) - rank(b))) {
    const fitted = renderWithinBudget(section, bytesLeft);
    bytesLeft -= fitted.bytes;
    html.set(section, fitted);
  }
  return documentWith((section) => html.get(section)!).text;
}

function heading({ title }: ReportPage, { exitCode, isExplanation }: Outcome): Markup {
  const isOpen = exitCode === exitCodes.inconclusive || exitCode === exitCodes.interrupted;
  const kind = exitCode === exitCodes.ok ? 'ok' : isOpen ? 'unknown' : 'failed';
  return markup`<h1>${title}</h1>${badge(isExplanation ? 'skipped' : kind, verdictWordOf(exitCode, isExplanation))}`;
}

function optionalSection<T>(
  list: readonly T[] | undefined,
  build: (list: readonly T[]) => Section,
): Section[] {
  return list === undefined || list.length === 0 ? [] : [build(list)];
}

function failureSections(page: PageSections, outcome: Outcome): Section[] {
  const drawings = [
    ...optionalSection(page.counterexamples, traceSection),
    ...optionalSection(page.histories, historySection),
  ];
  return [...drawings, ...errorSections(outcome, drawings.length > 0)];
}

async function resultSections(parts: PageSections, scope = ''): Promise<Section[]> {
  const { graphs = [] } = parts;
  return [
    ...optionalSection(parts.models, modelSection),
    ...optionalSection(parts.harnesses, harnessSection),
    ...optionalSection(parts.proofs, proofSection),
    ...optionalSection(parts.combinations, combinationsSection),
    ...(graphs.length === 0 ? [] : [await graphSection(graphs, scope)]),
    ...optionalSection(parts.coverage, coverageSection),
    ...optionalSection(parts.mutants, mutantSection),
  ];
}

function navigation(sections: readonly Pick<Section, 'id' | 'title' | 'count'>[]): Markup {
  if (sections.length < 2) return noMarkup;
  const links = sections.map(
    ({ id, title, count }) =>
      markup`<li><a href="#${id}">${title} <span class="count">${count}</span></a></li>`,
  );
  return markup`<nav aria-label="Sections"><ul>${links}</ul></nav>`;
}

async function flatLayout(page: ReportPage, outcome: Outcome): Promise<Layout> {
  const { report, ending } = outcome;
  const sections = [
    ...failureSections(page, outcome),
    ...conclusionSections(report),
    ...warningSections(outcome),
    ...(await resultSections(page)),
    ...optionalSection(shownCases(outcome), caseSection),
  ];
  const body: Layout['body'] = (render) =>
    markup`<header><div><div class="head">${heading(page, outcome)}</div>
${ending && markup`<p class="lead">${truncateText(ending.summary, 600)}</p>`}${factList(page.facts)}</div></header>
${navigation(sections)}
<main>
${sections.map(render)}</main>`;
  return { sections, body };
}

async function overviewLayout(
  page: ReportPage,
  { scope, lead, protocols, notChecked, sample }: Overview,
  outcome: Outcome,
): Promise<Layout> {
  const failures = failureSections(page, outcome);
  const density = protocols.length > roomyProtocolsMax ? 'dense' : 'roomy';
  const ofProtocols = protocols.flatMap(({ title, unchecked }) =>
    unchecked && density === 'roomy' ? { text: `${title}: ${unchecked}` } : [],
  );
  const notes = [
    ...optionalSection([...ofProtocols, ...notChecked], omissionSection),
    ...warningSections(outcome),
  ];
  const conclusion = conclusionSections(outcome.report, protocols);
  const details: Section[][] = [];
  for (const [index, { sections: parts, unchecked, omissions }] of protocols.entries()) {
    const id = protocolId(index);
    const omitted = unchecked
      ? [omissionSection([{ text: `In all: ${unchecked}` }, ...omissions])]
      : [];
    const sections = [
      ...(await resultSections(parts, id)),
      ...optionalSection(parts.counterexamples, (list) => ({
        ...traceSection(list, id),
        title: 'Expected counterexamples',
      })),
    ];
    details.push(
      [...omitted, ...sections].map((each, i) => ({
        ...each,
        scope: id,
        isCollapsed: i > omitted.length,
      })),
    );
  }
  // What the run left out is listed under its protocol, and counted only in the overview.
  const otherCases = optionalSection(
    shownCases(outcome).filter(
      ({ group, verdict }) => verdict !== 'passed' && group !== leftOutGroup,
    ),
    (list) => ({
      ...caseSection(list),
      title: list.every(({ verdict }) => verdict === 'skipped')
        ? 'Checks that did not run'
        : 'Checks that did not pass',
      isCollapsed: true,
    }),
  );
  const picture = sample && sampleFigure(sample, sampleWidths[density]);
  const scopeBadges = scope.map((text) => markup`<span class="badge warn">${text}</span>`);
  const overviewLink = { id: 'overview', title: 'Protocols', count: protocols.length };
  const body: Layout['body'] = (render) => {
    // The id is inside the element, because browsers then open it to follow a link, without a script.
    const protocolDetails = protocols.map(
      ({ title, kind, verdict, facts }, index) =>
        markup`<details class="protocol"${protocols.length === 1 ? markup` open` : noMarkup}><summary>${title} ${badge(kind, verdict)}</summary><div id="${protocolId(index)}">
${factList(facts)}${details[index]!.map(render)}</div></details>
`,
    );
    return markup`<header class="brief"><div><div class="head">${heading(page, outcome)}${scopeBadges}${factList(page.facts)}</div>
<p class="lead">${lead}</p></div></header>
${navigation([...failures, overviewLink, ...conclusion])}
<main>
${failures.map(render)}<section id="overview" class="${density}" aria-label="Overview">${protocolTable(protocols)}
<div class="beneath"><div class="notes">${notes.map(render)}</div>${picture}</div></section>
${conclusion.map(render)}<section id="details" aria-labelledby="details-title"><h2 id="details-title">Details</h2>
${protocolDetails}${otherCases.map(render)}</section></main>`;
  };
  return {
    sections: [...failures, ...notes, ...conclusion, ...details.flat(), ...otherCases],
    body,
  };
}

/** The Content Security Policy, which allows only what is inlined in the page. */
function contentSecurityPolicy(scripts: readonly string[]): string {
  return [
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    `script-src ${scripts.map(scriptHash).join(' ')}`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
}

function renderDocument(page: ReportPage, verdict: string, body: Markup): Markup {
  const { title, histories = [], overview } = page;
  const parts = [page, ...(overview?.protocols ?? []).map(({ sections }) => sections)];
  const scripts = [pageScript];
  if (parts.some(({ counterexamples = [] }) => counterexamples.length > 0))
    scripts.push(browserScript('traces'));
  if (histories.length > 0 || overview?.sample) scripts.push(browserScript('timeline'));
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(scripts)}">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="referrer" content="no-referrer">
<title>${title}: ${verdict}</title>
<style>${Markup.trusted(pageStyle)}</style>
</head>
<body>
${body}
<footer>Made by bisim. This file is self-contained and loads nothing.</footer>
${scripts.map((script) => Markup.trusted(renderToString(h(InlineScript, { script }))))}
</body>
</html>
`;
}
