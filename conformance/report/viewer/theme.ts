/** The colours, typography and control styles that all pages share, in light and dark mode. */
export const theme = `
:root{color-scheme:light dark;--paper:#fff;--raised:#f6f7f9;--ink:#16191d;--muted:#5c636d;--line:#dfe3e8;
--accent:#2f57d0;--accent-soft:#e9eefc;--good:#1b7037;--good-soft:#e1f3e6;--bad:#b42318;--bad-soft:#fdebe9;
--warn:#8a5a00;--warn-soft:#fdf3dc;
--sans:system-ui,-apple-system,"Segoe UI",Roboto,"Liberation Sans",sans-serif;
--mono:ui-monospace,"SF Mono",Menlo,Consolas,"DejaVu Sans Mono",monospace}
@media (prefers-color-scheme:dark){:root{--paper:#121417;--raised:#1a1d21;--ink:#e8eaed;--muted:#9da4af;
--line:#2c3138;--accent:#8ba7ff;--accent-soft:#1f2a4d;--good:#6fce8e;--good-soft:#16321f;--bad:#ff9389;
--bad-soft:#3d1c19;--warn:#e8be6a;--warn-soft:#3a2d10}}
*{box-sizing:border-box}
[hidden]{display:none!important}
body{margin:0;background:var(--paper);color:var(--ink);font:15px/1.55 var(--sans)}
code,pre,kbd{font-family:var(--mono)}
:focus-visible{outline:2px solid var(--accent);outline-offset:2px}
button,input,select{font:inherit;font-size:.88rem;color:var(--ink);background:var(--paper);border:1px solid var(--line);border-radius:6px;padding:.25rem .7rem}
::placeholder{color:var(--muted)}
button,summary{cursor:pointer}
button:hover{background:var(--raised)}
button:disabled,button[aria-disabled=true]{opacity:.45;cursor:default}
button[aria-pressed=true]{background:var(--accent-soft);border-color:var(--accent);color:var(--accent)}
.lines{white-space:pre-wrap}
pre.quotation{width:0;min-width:100%;margin:.2rem 0;white-space:pre;overflow-x:auto}
.muted{color:var(--muted);font-weight:400}
.badge{display:inline-block;border-radius:99px;padding:.05rem .55rem;font:550 .8rem/1.55 var(--sans);white-space:nowrap;color:var(--muted);background:var(--raised)}
.good{color:var(--good);background:var(--good-soft)}
.bad{color:var(--bad);background:var(--bad-soft)}
.warn{color:var(--warn);background:var(--warn-soft)}
`;
