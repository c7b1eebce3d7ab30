/**
 * The timeline's CSS. Row and bar heights must match `chart.tsx`, and the label font must match
 * `layout.ts`.
 */
export const timelineStyle = `
.tl{overflow-wrap:anywhere;font-size:.93rem}
.tl p{margin:.5rem 0}
.tl code,.tl pre{font-size:.9em;white-space:pre-wrap}
.tl pre{max-height:none}
.tl-title{font-weight:650}
.tl-offenders{margin-bottom:1rem}
.tl-offenders ol{list-style:none;margin:0 0 .4rem;padding:0}
.tl-offenders li{display:grid;grid-template-columns:2rem minmax(0,2fr) minmax(0,3fr);gap:0 .4rem;align-items:baseline;justify-items:start;padding:.25rem 0;border-top:1px solid var(--line)}
.tl-offenders button{font:.84rem/1.6 var(--mono);padding:.05rem .4rem;text-align:left}
.tl-why{color:var(--bad)}
.tl-number{display:inline-block;min-width:16px;padding:0 3px;margin-right:5px;border-radius:8px;font:650 11px/16px var(--sans);text-align:center;text-indent:0;color:var(--paper);background:var(--muted)}
.tl-blamed>.tl-number,.tl .tl-number.tl-blamed{background:var(--bad)}
.tl-others .tl-why{color:inherit}
.tl-controls{display:flex;flex-wrap:wrap;gap:.4rem;align-items:center;margin:.5rem 0}
.tl-controls select{max-width:min(100%,18rem)}
.tl-controls [type=search]{width:10rem}
.tl-controls [type=range]{flex:1;min-width:6rem;padding:0;accent-color:var(--accent)}
.tl-details{min-height:3.9rem;padding:.45rem .75rem;border-radius:8px;background:var(--raised)}
.tl-chart{max-height:75vh;overflow:auto;scrollbar-width:thin;border:1px solid var(--line);border-radius:8px;font:12px/17px var(--mono);white-space:pre;cursor:grab;user-select:none}
.tl-controls+.tl-chart{overflow-x:hidden;touch-action:pan-y pinch-zoom}
.tl-axis,.tl-rows{display:grid;grid-template-columns:var(--gutter) auto;min-width:max-content}
.tl-axis{position:sticky;top:0;z-index:2;color:var(--muted);background:var(--raised)}
.tl-axis>span{align-self:end;padding:2px 8px}
.tl-axis small{position:absolute;top:2px;left:3px;font:inherit}
.tl-axis>div,.tl-plot{position:relative;overflow:hidden;contain:strict}
.tl-axis div span{position:absolute;padding:0 3px;border-left:1px solid}
.tl-clients{padding-top:3px;border-right:1px solid var(--line)}
.tl-clients div{padding-left:8px;line-height:34px;overflow:hidden;text-overflow:ellipsis}
.tl-plot>*{position:absolute}
.tl-plot svg{width:100%;height:100%;fill:none}
.tl-band{fill:var(--warn);fill-opacity:.12}
.tl-lanes{stroke:var(--line)}
.tl-runs{stroke:var(--muted);stroke-width:18;stroke-opacity:.45}
.tl-tails{stroke:var(--warn);stroke-dasharray:4 4}
.tl-order{stroke:var(--accent);stroke-width:1.5}
.tl-refused{stroke:var(--bad);stroke-width:2;stroke-dasharray:5 3}
.tl-bar,.tl-legend span{border:1px solid var(--muted);border-radius:4px;background:var(--raised)}
.tl-bar{height:22px;min-width:4px;line-height:20px;text-indent:6px;overflow:hidden;white-space:nowrap;text-overflow:ellipsis;cursor:pointer}
.tl .tl-info{border:1px dashed var(--warn);background:var(--warn-soft)}
.tl .tl-fail{border-style:dotted;color:var(--muted);background:var(--paper);text-decoration:line-through}
.tl .tl-ordered{border-color:var(--accent);background:var(--accent-soft)}
.tl .tl-blamed{border-color:var(--bad);background:var(--bad-soft)}
.tl-selected{outline:2px solid var(--ink);outline-offset:1px}
.tl-legend{display:flex;flex-wrap:wrap;gap:0 1.1rem;list-style:none;margin:.5rem 0;padding:0}
.tl-legend span{display:inline-block;width:20px;height:11px}
.tl .tl-dot{width:10px;height:10px;border:1px solid var(--paper);border-radius:50%;background:var(--accent);pointer-events:none}
.tl-plot .tl-dot{margin:-5px}
.tl-compact:not(:focus-within) .tl-selected{outline:none}
.tl-compact:not(:focus-within) .tl-details{display:none}
.tl-compact .tl-details{margin-top:.4rem}
.tl-legend,.tl-help{font-size:.82rem;color:var(--muted)}
@media (max-width:44rem){
.tl-offenders li{grid-template-columns:1.6rem minmax(0,1fr)}
.tl-offenders li>:last-child{grid-column:2}
.tl-details{min-height:6.8rem}}
`;

export const standaloneStyle = `
body{padding:1.25rem clamp(.75rem,3vw,2rem);overflow-wrap:anywhere}
h1{font-size:1.4rem;line-height:1.25;margin:0 0 .5rem}
header p{margin:0 0 1rem}
`;
