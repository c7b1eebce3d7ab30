import { h } from 'preact';
import { traceStyle } from '../../../report/viewer/traceStyle.ts';
import { browserScript } from '../../../report/viewer/browserScript.ts';
import { pageShell, type PageParts } from '../../../report/viewer/pageShell.tsx';
import { scheduleStyle } from '../../../report/viewer/scheduleLanes.tsx';
import { lineHeight } from './sourcePanel.tsx';

/**
 * The explorer's HTML and styles. The layout has three columns that fill the window, or fewer that
 * scroll. Of two columns, the second has the state, which must stay in view while the user steps.
 */
const frameStyle = `
body{font-size:13px;line-height:1.45}
h1,h2,h3,p,pre,ul,dl,dd{margin:0}
p{padding:6px 10px;white-space:pre-wrap;overflow-wrap:anywhere}
code,pre{font-size:11.5px}
button,input,select{font-size:12.5px;padding:3px 9px;border-radius:5px;min-width:0}
select{text-overflow:ellipsis}
:focus-visible{outline-offset:-2px}
button.primary{color:var(--paper);background:var(--accent);border-color:var(--accent);font-weight:600;outline-offset:2px}
kbd{padding:0 4px;border:1px solid var(--line);border-radius:4px;background:var(--raised);font-size:11px}
.badge{font-size:11.5px}
.explorer{display:flex;flex-direction:column;height:100dvh}
header{display:flex;flex-wrap:wrap;align-items:center;gap:6px 24px;padding:7px 10px;background:var(--paper);border-bottom:1px solid var(--line)}
h1{font-size:14px;overflow-wrap:anywhere}
h1 span{margin-right:6px}
.tools{display:flex;align-items:center;gap:6px;margin-left:auto;min-width:0}
.tools select{max-width:22rem}
.tools button,form button{flex:none}
.error,.note{padding:6px 10px;overflow-wrap:break-word}
.banner{flex:none;max-height:22vh;overflow:auto;padding:6px 10px;border-bottom:1px solid var(--line)}
.banner pre{white-space:pre-wrap;overflow-wrap:anywhere}
.busy{position:fixed;z-index:3;height:2px;width:0;background:var(--accent);animation:busy 8s ease-out forwards}
@keyframes busy{from{width:20%}to{width:95%}}
main{flex:1;min-height:0;display:grid;grid-template:minmax(0,1fr)/minmax(0,19fr) minmax(0,42fr) minmax(0,39fr);gap:1px;background:var(--line)}
.column{display:flex;flex-direction:column;gap:1px}
.panel{contain:content;display:flex;flex-direction:column;background:var(--paper)}
#actions,#trace,#state{flex:3;contain:strict}
#source{flex:2;contain:strict}
.panel-head{flex:none;display:flex;align-items:center;gap:10px;height:33px;padding:0 10px;background:var(--raised);border-bottom:1px solid var(--line);white-space:nowrap;font-size:12px}
.panel-head h2{margin-right:auto;font-size:11px;letter-spacing:.06em;text-transform:uppercase}
.panel-head>span{overflow:hidden;text-overflow:ellipsis}
.panel-body,.run{background:var(--paper);flex:1;min-height:0;overflow:auto}
.panel form{display:flex;gap:6px;padding:6px 10px}
.panel form input{flex:1;font:11.5px var(--mono)}
.note{flex:none;max-height:6.5em;overflow:auto}
`;

const actionsStyle = `
#actions h3{display:flex;justify-content:space-between;padding:5px 10px 0;font-size:12px;overflow-wrap:anywhere}
.choice,.guard{position:relative;display:block;width:100%;min-height:24px;padding:3px 10px 3px 24px;border:0;border-radius:0;text-align:left;scroll-margin:28px}
.choice::before,.guard::before{position:absolute;left:10px;content:''}
.choice::before{top:7px;border:4px solid transparent;border-left:6px solid var(--accent)}
.guard::before{content:'×';color:var(--bad)}
.choice:hover,.choice:focus,.guard:focus{background:var(--accent-soft)}
.choice code,.guard code{display:block;white-space:nowrap;overflow:hidden;text-overflow:ellipsis}
.choice .arguments,.ambiguous code,.choice:focus-visible code,.guard:focus code{white-space:normal;overflow-wrap:anywhere}
.choice .arguments{color:var(--accent);font-weight:700}
.choice .change{font-size:11px;margin-right:16px}
.choice .badge{float:right;padding-block:0;line-height:1.3}
.choice .rest{position:absolute;right:8px;bottom:3px;font-size:11px}
.guard:not(:focus) .cases{display:none}
.disabled{content-visibility:auto;contain-intrinsic-size:auto 70px}
.enabled{contain:content;border-bottom:1px solid var(--line)}
#actions .disabled h3{padding-bottom:0;color:var(--muted)}
.pager{display:flex;gap:16px;padding:0 24px 4px}
.pager button{min-height:24px}
#actions .divider{background:var(--raised);color:var(--muted);font-size:12px;border-bottom:1px solid var(--line)}
`;

const panelsStyle = `
#schedule{flex:none;border-bottom:1px solid var(--line)}
#schedule summary{padding:6px 10px;background:var(--raised)}
#schedule h2{display:inline;margin-right:6px;font-size:11px;letter-spacing:.06em;text-transform:uppercase}
#schedule>div{max-height:45vh;overflow:auto;padding:0 10px}
#schedule p{padding:6px 0 0}
#source code{display:block}
#source code>span{display:block;content-visibility:auto}
[data-line]{display:block;height:${lineHeight}px;line-height:${lineHeight}px;padding-right:10px}
[data-line]::before{content:attr(data-line);display:inline-block;width:36px;margin-right:12px;text-align:right;color:var(--muted)}
[data-line].selected{background:var(--raised);box-shadow:inset 2px 0 var(--accent)}
.comment{color:var(--muted)}
.keyword{color:var(--accent)}
.string{color:var(--good)}
#source mark{border-bottom:1px solid}
#source mark span{color:inherit}
#trace form,.watches li{border-top:1px solid var(--line)}
.watches{flex:none;max-height:30%;overflow:auto;padding:0}
.watches li{display:grid;grid-template-columns:fit-content(40%) minmax(0,1fr) auto;align-items:baseline;gap:12px;padding:3px 10px;overflow-wrap:anywhere}
.badges{display:flex;flex-wrap:wrap;gap:4px;padding:6px 10px;max-height:18vh;overflow:auto}
.false-part{flex-basis:100%;margin:2px 0;overflow-wrap:anywhere}
.badges:empty{display:none}
.badges .good{font-weight:400}
.badges button{border:0;border-radius:5px;white-space:normal;text-align:left;overflow-wrap:anywhere}
dialog{width:26rem;padding:16px;color:inherit;background:var(--paper);border:1px solid var(--line);border-radius:8px}
dialog::backdrop{background:#0007}
dialog h2{margin-bottom:14px;font-size:15px}
dialog .close{position:absolute;top:14px;right:16px}
dialog form{display:grid;gap:10px}
dialog label{display:grid;gap:3px}
dialog dl{display:grid;grid-template-columns:auto 1fr;gap:6px 16px}
dialog kbd{margin-right:4px}
`;

const narrowScreenStyle = `
@media (max-width:56rem),(max-height:30rem){
.explorer{height:auto}
#schedule>div{max-height:none}
html{scroll-padding-top:7rem}
header{position:sticky;top:0;z-index:2}
main{grid-template:auto/minmax(0,2fr) minmax(0,3fr)}
.column:nth-child(2){grid-column:1/-1;order:1}
#actions,#trace{flex:1 0 26rem}
#source{flex:0 0 15rem}
#source code>span{content-visibility:visible}
#state{flex:none;contain:none;max-height:80vh}
}
@media (max-width:40rem){
main{grid-template-columns:minmax(0,1fr)}
header{column-gap:8px}
h1 span,.tools kbd,.tools .badge{display:none}
.detail thead th:first-child{width:96px}
.detail td{padding-inline:4px}
.detail .field{display:inline-block;white-space:inherit}
}
`;

const explorerStyle = [frameStyle, actionsStyle, panelsStyle, narrowScreenStyle].join('');

/** The explorer's page. `scripts` must set `globalThis.bisimExplorer` to an ExplorerApi or its promise. */
export function explorerHtml(parts: Omit<PageParts, 'styles' | 'body'>): string {
  return pageShell({
    ...parts,
    styles: [traceStyle, scheduleStyle, explorerStyle],
    body: h('noscript', null, 'The explorer needs JavaScript.'),
    scripts: [...parts.scripts, browserScript('explorer')],
  });
}
