/** Styles of the trace components, for both reports and the explorer. */
import { diagramStyle, rowHeight } from './diagram.tsx';

const list = `
.run{overflow:auto;overflow-anchor:none;outline-offset:-2px;isolation:isolate}
.run>div{min-width:calc(var(--indent) + 170px + var(--cells))}
.lanes,.rows>div{display:flex;align-items:center;height:${rowHeight}px;white-space:nowrap}
.lanes{position:sticky;top:0;z-index:1;background:var(--paper);border-bottom:1px solid var(--line);color:var(--muted);font:11px var(--mono)}
.lanes span{flex:none;text-align:center}
.lanes div{flex:1;overflow:hidden;text-indent:20px}
.lanes span,.rows .action,.changed,.cell{overflow:hidden;text-overflow:ellipsis}
.rows{position:relative;cursor:pointer}
.rows>div{padding-left:var(--indent)}
.rows>div:hover{background:var(--raised)}
.rows>[aria-selected=true],.rows>[aria-selected=true]:hover{background:var(--accent-soft);box-shadow:inset 2px 0 var(--accent)}
.spacetime{--x:0px;--y:${rowHeight / 2}px;--line-opacity:.25;position:absolute;top:0;display:grid;grid-auto-rows:${rowHeight}px;width:var(--indent);overflow:hidden;isolation:isolate}
.rows .badge{flex:none;margin-left:6px;font-size:11px}
.number{flex:none;min-width:2ch;margin-right:8px;text-align:right;color:var(--muted);font:11px var(--mono)}
.action{font-size:12px;font-weight:600}
.args{margin-left:2px;color:var(--muted);font:11.5px var(--mono)}
.changed:empty{padding:0}
.changed{flex:1 1 0;padding:0 8px;text-align:right;color:var(--muted);font-size:11.5px}
.cell{flex:none;padding:0 8px;border-left:1px solid var(--line);font:11.5px/${rowHeight}px var(--mono);height:100%;white-space:nowrap}
.rows .cell:not(.muted){font-weight:700}
`;

const detail = `
.detail{overflow-wrap:anywhere}
.detail p{margin:0;padding:3px 10px}
.detail .step-title{padding-block:7px}
.step-problems,.false-guard,.false-constraints{margin:0;padding:6px 10px;white-space:pre-wrap;overflow-wrap:break-word}
.message{display:flex;align-items:baseline}
.message>span{flex:none;width:62px}
.detail table{width:100%;table-layout:fixed;border-collapse:collapse}
.detail th,.detail td{padding:3px 10px;border-bottom:1px solid var(--line);text-align:left;vertical-align:baseline}
.detail td{border-left:1px solid var(--line)}
.detail thead th{color:var(--muted);font-size:11.5px;font-weight:500}
.detail thead th:first-child{width:108px}
.detail .variables thead th:first-child{width:var(--name-width)}
.detail tbody th{padding-right:2px;font:11.5px/1.55 var(--mono);color:var(--muted)}
.detail .divider td{border-left:0;background:var(--raised);color:var(--muted);font-size:11.5px}
.detail .updated th{color:var(--ink);font-weight:700;box-shadow:inset 2px 0 var(--good)}
.detail .differs th{color:var(--bad);font-weight:700;box-shadow:inset 2px 0 var(--bad)}
.divergence{margin:0 10px 8px;border:1px solid var(--bad);border-radius:6px;overflow:hidden}
.divergence p{color:var(--bad);background:var(--bad-soft);font-weight:600}
.value,.change{display:block;font:11.5px/1.55 var(--mono);white-space:pre-wrap;overflow-wrap:anywhere}
.field{white-space:pre}
.entry{display:inline-block;vertical-align:top}
.value :is(ins,del,mark){border-radius:3px;padding:0 2px}
.value ins{color:var(--good);background:var(--good-soft);text-decoration:none;font-weight:700}
.value del{color:var(--muted);text-decoration-color:#e5484d99}
.value del+ins{margin-left:4px}
.value mark{color:var(--bad);background:var(--bad-soft);font-weight:700}
button.link{border:0;padding:0;background:none;color:var(--accent);font:inherit}
`;

const controls = `
.trace{font-size:13px}
.stepper,.variable-filter,.variable-filter label,.trace-controls{display:flex;align-items:center;gap:4px;white-space:nowrap}
.stepper button{display:grid;place-items:center;width:28px;height:26px;padding:0}
.stepper svg{fill:none;stroke:currentColor;stroke-width:1.6}
.stepper output{min-width:96px;padding:0 4px;text-align:center;font-variant-numeric:tabular-nums}
.variable-filter{margin-left:auto;gap:8px;min-width:0}
.variable-filter>input{width:170px;min-width:0;font-size:inherit}
.trace-controls{flex-wrap:wrap;gap:8px 12px;margin:8px 0 12px}
.trace-panes{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,26rem),1fr));gap:16px;align-items:start}
.trace-panes .run{max-height:min(75vh,46rem);border:1px solid var(--line);border-radius:6px}
.ending{margin:8px 0 0;color:var(--accent)}
`;

export const traceStyle = [list, diagramStyle, detail, controls].join('');
