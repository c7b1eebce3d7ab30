/**
 * The page's browser script. It fetches the page every two seconds and patches only the
 * differences, which preserves open sections, typed text and the selection. Without the script, the
 * page is a complete but static snapshot.
 */
export const pageScript = `'use strict';
const refreshMs = 2000;
const hiddenRefreshMs = 10000;
const timeoutMs = 10000;
const all = (query, root = document) => [...root.querySelectorAll(query)];

function patch(shown, wanted) {
  if (shown.isEqualNode(wanted)) return;
  if (shown.nodeName !== wanted.nodeName) return shown.replaceWith(wanted);
  if (shown.nodeType !== Node.ELEMENT_NODE) return void (shown.nodeValue = wanted.nodeValue);
  for (const name of shown.getAttributeNames()) if (!wanted.hasAttribute(name)) shown.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  const [before, after] = [[...shown.childNodes], [...wanted.childNodes]];
  after.forEach((child, i) => (i < before.length ? patch(before[i], child) : shown.append(child)));
  for (const child of before.slice(after.length)) child.remove();
}

function filter(root) {
  const text = (document.querySelector('input')?.value ?? '').trim().toLowerCase();
  const tables = all('.table', root);
  for (const table of tables) table.hidden = !table.dataset.name.toLowerCase().includes(text);
  for (const none of all('#none', root)) none.hidden = tables.some((table) => !table.hidden);
}

async function refresh() {
  const response = await fetch(location.pathname, { signal: AbortSignal.timeout(timeoutMs) });
  if (!response.ok) throw new Error(response.statusText);
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  const open = new Set(all('details[open]').map(({ dataset }) => dataset.key));
  for (const each of all('details', page)) each.open = open.has(each.dataset.key);
  filter(page);
  document.title = page.title;
  for (const part of ['link', 'body']) patch(document.querySelector(part), page.querySelector(part));
}

async function refreshLoop() {
  const mark = (isStale) => document.documentElement.classList.toggle('stale', isStale);
  await refresh().then(() => mark(false), () => mark(true));
  setTimeout(refreshLoop, document.hidden ? hiddenRefreshMs : refreshMs);
}

document.documentElement.classList.add('live');
document.addEventListener('input', () => filter(document));
setTimeout(refreshLoop, refreshMs);
`;
