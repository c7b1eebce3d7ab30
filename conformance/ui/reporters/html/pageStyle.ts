/**
 * The style sheet of the HTML report. It uses one accent colour, grey for secondary text, and red
 * and green only for verdicts. It supports narrow and wide screens, and dark and light themes.
 */
import { timelineStyle } from '../../../report/timeline/style.ts';
import { scheduleStyle } from '../../../report/viewer/scheduleLanes.tsx';
import { theme } from '../../../report/viewer/theme.ts';
import { traceStyle } from '../../../report/viewer/traceStyle.ts';
import { sourceStyle } from './sourceSection.ts';

const base = `
html{scroll-padding-top:4rem;-webkit-text-size-adjust:100%}
main,header>div,footer{max-width:78rem;margin:0 auto;padding:0 1.5rem}
.code,.stategraph text{font-family:var(--mono)}
code,pre{font-size:.86em;overflow-wrap:anywhere;white-space:pre-wrap}
pre{margin:.5rem 0 0;padding:.75rem 1rem;background:var(--raised);border-radius:6px;max-height:28rem;overflow:auto}
h1{font-size:1.9rem;line-height:1.2;letter-spacing:-.02em;margin:.15rem 0 0;font-weight:650;overflow-wrap:anywhere}
h2{font-size:1.25rem;letter-spacing:-.01em;margin:0 0 1rem;font-weight:650}
h3{font-size:1rem;margin:0 0 .35rem;font-weight:600;overflow-wrap:anywhere}
h4{font-size:.95rem;margin:0 0 .5rem;font-weight:600;overflow-wrap:anywhere}
.behaviour>h4{margin-top:1.25rem}
p{margin:0 0 .75rem}
header{padding:2.25rem 0 1.25rem}
.head{display:flex;flex-wrap:wrap;gap:.5rem 1rem;align-items:center}
.head .badge{font-size:.9rem;padding:.2rem .75rem}
.facts{display:flex;flex-wrap:wrap;gap:.75rem 2.25rem;margin:1.4rem 0 0}
.facts div{min-width:0}.facts dt{color:var(--muted);font-size:.8rem}.facts dd{margin:0;font-variant-numeric:tabular-nums;overflow-wrap:anywhere}
nav{position:sticky;top:0;z-index:3;background:var(--paper);border-block:1px solid var(--line)}
nav ul{max-width:78rem;margin:0 auto;padding:0 1.5rem;display:flex;gap:1.5rem;list-style:none;overflow-x:auto;scrollbar-width:none}
nav a{display:block;padding:.75rem 0;color:var(--muted);text-decoration:none;white-space:nowrap;border-bottom:2px solid transparent;margin-bottom:-1px}
nav a:hover{color:var(--ink)}nav a.here{color:var(--ink);border-color:var(--accent)}
section{padding:2.5rem 0 0}
.count,nav .count{color:var(--muted);font-weight:400;font-size:.85em;margin-left:.15rem}
.cut{color:var(--warn);background:var(--warn-soft);padding:.5rem .9rem;border-radius:6px;margin:.75rem 0 0}
article{border:1px solid var(--line);border-radius:10px;padding:1.25rem 1.25rem 1rem;margin:0 0 1.25rem}
html:not(.js) .controls,html:not(.js) .filters{display:none}
.more{margin:-.4rem 0 .9rem}
.cause{white-space:pre;margin:0 0 1rem;border-left:3px solid var(--bad)}
details{margin:.5rem 0 0}summary{cursor:pointer;color:var(--muted);font-size:.9rem}
footer{color:var(--muted);font-size:.85rem;padding-block:3rem 2rem}
`;

const tables = `
.scroll{overflow-x:auto}
table{border-collapse:collapse;width:100%;font-size:.92rem}.models,.mutants,.cases{min-width:40rem}
th,td{text-align:left;vertical-align:top;padding:.5rem .9rem .5rem 0;border-bottom:1px solid var(--line);overflow-wrap:break-word;min-width:4rem}
thead th{color:var(--muted);font-weight:500;font-size:.8rem;white-space:nowrap;overflow-wrap:normal;padding-top:0}
tbody th{font-weight:550}tbody tr:last-child>*{border-bottom:0}
td.n,td.n+td.n{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}
.models:not(.searches) thead th:nth-child(n+3),.searches thead th:nth-child(n+4),.coverage thead th:nth-child(2),.coverage thead th:nth-child(3),.plainbars thead th:nth-child(2),.timed thead th:last-child{text-align:right}
.entries{width:auto;margin:0 0 1rem}.entries caption{text-align:left;color:var(--muted);white-space:nowrap;padding-bottom:.4rem}
.entries :is(th,td){padding-block:.2rem;white-space:nowrap}.entries td{font-family:var(--mono)}
.entries mark{margin:0 -.35rem;padding:0 .35rem;border-radius:4px;outline:1px solid;font-weight:600}
.code{font-size:.86rem;font-weight:500}
td.wide{width:34%;min-width:6rem;vertical-align:middle}
.bar{display:block;width:100%;height:6px;border-radius:3px;overflow:hidden}
.bar .whole{fill:var(--line)}.bar .share{fill:var(--accent)}
.groups{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,26rem),1fr));gap:1.75rem 3rem}
.path{display:block;color:var(--muted);font-size:.85em}.why{color:var(--muted)}
.conclusion .protocol-name{padding-top:1.2rem;font-size:1rem;font-weight:650}.conclusion .code{white-space:nowrap}
.quotation{padding:.4rem .6rem}.conclusion td div+div{margin-top:.2rem}
.mutants td:nth-child(3){min-width:14rem}.mutants td:nth-child(5){min-width:12rem}
.proof{width:auto;border-collapse:separate;border-spacing:3px;margin-top:1rem}
.proof th,.proof td{border:0;padding:.2rem;min-width:2.1rem;text-align:center;vertical-align:middle;white-space:nowrap;border-radius:4px}
.proof thead th{vertical-align:bottom}.proof thead span{writing-mode:vertical-rl;transform:rotate(180deg)}
.proof tbody th{position:sticky;left:0;background:var(--paper);text-align:left;padding-right:.9rem}.proof .dull{background:var(--raised)}
.proof-legend{display:flex;flex-wrap:wrap;gap:.3rem 1.25rem;margin:.75rem 0 0;color:var(--muted);font-size:.85rem}
.filters{display:flex;flex-wrap:wrap;gap:.4rem;margin:0 0 .9rem}.filters input{flex:0 1 14rem;min-width:8rem}
.score{display:flex;align-items:center;gap:1rem;max-width:32rem}.score span{white-space:nowrap;color:var(--muted)}
.problems{margin:0;padding:0;list-style:none;display:grid;gap:.75rem}
.problems li{border-left:3px solid var(--bad);padding:.1rem 0 .1rem 1rem;min-width:0}
#warnings li{border-color:var(--warn)}[data-section=omissions] li{border-color:var(--muted)}
.problems details{margin:0}.problems .first{color:var(--ink);font-size:1rem;margin:0;font-weight:550;overflow-wrap:anywhere}
@media (max-width:40rem){.mutants,.cases{min-width:0}.mutants thead,.cases thead,.cases td.n{display:none}
.mutants tr,.cases tr{display:block;padding:.6rem 0;border-bottom:1px solid var(--line)}
.mutants td,.cases td,.mutants th,.cases th{display:block;overflow-wrap:anywhere;border:0;padding:.1rem 0;min-width:0}.mutants td:empty,.cases td:empty{display:none}
.cases td:first-child,.cases td:first-child+td{display:inline-block;padding-right:.6rem}}
`;

/** The overview must fit a window of 1280 by 800 pixels, with up to 17 protocols. */
const overview = `
a{color:var(--accent)}
.brief{padding:1rem 0 .6rem}.brief h1{font-size:1.5rem;margin:0}.brief .head{gap:.3rem .6rem}
.brief .facts{margin:0 0 0 auto;gap:0 .9rem;color:var(--muted);font-size:.8rem}.brief .facts div{display:flex;gap:.3rem}
.lead{margin:.2rem 0 0}
.brief~main>section{padding-top:1.5rem}.brief+main>#overview{padding-top:0}
.protocols{font-size:.86rem;line-height:1.35;font-variant-numeric:tabular-nums}
.protocols th,.protocols td{padding:.55rem .6rem;min-width:0;vertical-align:baseline;overflow-wrap:break-word}
.protocols thead tr>*{background:var(--raised);padding-block:0 .35rem;font-size:.76rem;vertical-align:top}
.protocols thead tr:first-child>*{border-bottom:0;padding-block:.35rem .05rem;font-size:.8rem}
.protocols thead b{color:var(--ink);font-size:.9rem}
.protocols tbody tr:last-child>*{border-bottom:1px solid var(--line)}
.protocols .starts{border-left:1px solid var(--line)}
.protocols td:empty:not([colspan])::after{content:'–';color:var(--muted)}
.protocols a{text-decoration-color:var(--line);text-underline-offset:3px}
.protocols .badge{line-height:1.3;padding-block:0}
.figure,.verdict-cell{white-space:nowrap}
.beneath{display:grid;grid-template-columns:minmax(0,1fr);gap:1rem 2rem;margin-top:1rem}
.beneath section{padding:0;font-size:.86rem;line-height:1.4}.beneath h2{font-size:1rem;margin:0 0 .3rem}
.notes{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,24rem),1fr));gap:.6rem 2rem;align-content:start}.notes:empty{display:none}
.notes .problems{gap:.35rem}.notes .problems li{padding:0 0 0 .6rem;overflow-wrap:anywhere}.notes .problems .first{font-size:inherit;font-weight:400}
.notes code{display:inline-block;padding:0 .3rem;border-radius:4px;background:var(--accent-soft);font-size:.95em}.notes .path{font-size:1em}
#sample>p{margin:0 0 .4rem;overflow-wrap:anywhere}
.meanings{font-size:.86rem}.js .tl-compact .tl-chart{touch-action:pan-y pinch-zoom}
@media (min-width:62rem){.meanings{display:none}.protocols :is(.models-cell,.states-cell,.proofs-cell,.mutants-cell){text-align:right}
.replayed-cell .amount{display:inline-block;min-width:7ch;text-align:right}.mutants-cell{white-space:nowrap}
.dense .protocols{font-size:.78rem}.dense .protocols tbody tr>*{padding-block:1.25px}.dense .protocols tr>*{padding-inline:.45rem}.dense .protocols .badge{font-size:.74rem}.dense .protocols tbody th{font-weight:500;width:15.5rem}
.dense .beneath{margin-top:.75rem;display:flex;flex-direction:row-reverse;gap:1.5rem}.dense .notes{flex:1 1 0;min-width:0}.dense #sample{flex:1.9 1 0;min-width:0}
.dense .beneath section{font-size:.78rem;line-height:1.35}}
@media (max-width:61.99rem){.brief .facts{margin:0;flex-basis:100%}
.protocols thead,.protocols td:empty{display:none}.protocols,.protocols tbody{display:block}
.protocols tbody tr{display:flex;flex-wrap:wrap;justify-content:space-between;gap:.15rem .75rem;padding:.6rem 0;border-top:1px solid var(--line)}
#overview .protocols tbody tr>*{padding:0;border:0;overflow-wrap:anywhere}.protocols .figure{white-space:normal}
.protocols [data-label]{flex-basis:100%;position:relative}#overview .protocols tbody tr>[data-label]{padding-left:min(50%,18rem);min-height:1.35em}
.protocols [data-label]::before{content:attr(data-label);float:left;width:calc(min(100%,18rem) - .5rem);margin-left:max(-100%,-18rem);color:var(--muted)}}
#details>h2{font-size:1rem;margin:0 0 .3rem}#details>details{margin:0;border-top:1px solid var(--line)}
#details>details>summary,.part>summary{padding:.45rem 0;color:var(--ink);font-size:.95rem;font-weight:550;overflow-wrap:anywhere}
.protocol>div{padding:0 0 1rem 1.1rem;scroll-margin-top:2.5rem}.protocol>div>.facts{margin:.25rem 0 .75rem;font-size:.9rem}
.part{margin:0}.part>div{padding:.25rem 0 1rem;scroll-margin-top:2.5rem}
`;

const articles = `
.reason{color:var(--muted);overflow-wrap:anywhere;white-space:pre-wrap}
.controls{display:flex;align-items:center;gap:.4rem;margin:0 0 .9rem;flex-wrap:wrap}
.panes{display:grid;grid-template-columns:minmax(0,1fr);gap:1.25rem;align-items:start}
@media (min-width:62rem){.panes{grid-template-columns:minmax(0,1.5fr) minmax(0,1fr)}}
.details{min-width:0}
dl{margin:0}.details dt,.states dt{color:var(--muted);font-size:.82rem;margin-top:.55rem}.details dd,.states dd{margin:.1rem 0 0}
.details dd code{display:block;padding:.25rem .6rem;background:var(--raised);border-radius:5px}
.repeat{margin:.9rem 0 0;font-size:.9rem;color:var(--muted)}.repeat code{color:var(--ink)}
@media (max-width:40rem){main,header>div,footer,nav ul{padding-inline:1rem}article{padding:1rem .85rem}h1{font-size:1.5rem}}
`;

const graphs = `
.canvas{overflow:auto;max-height:min(75vh,44rem);border:1px solid var(--line);border-radius:8px;padding:.5rem}
.graph{display:block;margin:0 auto;max-width:100%;height:auto}.graph.sized{max-width:none}
.state{cursor:pointer}.state circle{fill:var(--paper);stroke:var(--ink);stroke-width:1.25}
.state text,.step text{text-anchor:middle;dominant-baseline:central;font-size:9px;fill:var(--ink)}
.state:focus{outline:none}.state:focus-visible circle{stroke:var(--accent);stroke-width:3.5}.state.initial circle{stroke-width:2.75}.state.now circle{fill:var(--accent);stroke:var(--accent)}.state.now text{fill:var(--paper)}
.step path{fill:none;stroke:var(--muted);stroke-width:.9}.step .tip{fill:var(--muted);stroke:none}
.step text{fill:var(--muted);paint-order:stroke;stroke:var(--paper);stroke-width:3px}
.step.now path{stroke:var(--accent);stroke-width:1.75}.step.now .tip{fill:var(--accent);stroke:none}.step.now text{fill:var(--accent)}
.states ol{list-style:none;margin:.75rem 0 0;padding:0;display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,17rem),1fr));gap:1rem 1.5rem;max-height:28rem;overflow:auto}
.states h4{margin:0}.picked ul{margin:.75rem 0 0;padding:0;list-style:none;font-size:.9rem}.picked h5{margin:.9rem 0 0;font-size:.82rem;color:var(--muted);font-weight:500}
.picked li button{border:0;padding:.1rem 0;background:none;color:var(--accent)}
@media print{nav,.controls,.trace-controls,.tl-controls,.filters{display:none}.canvas,pre{max-height:none}}
`;

export const pageStyle = [
  theme,
  base,
  tables,
  overview,
  articles,
  traceStyle,
  scheduleStyle,
  timelineStyle,
  graphs,
  sourceStyle,
].join('');
