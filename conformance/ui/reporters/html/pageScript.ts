/**
 * The inline script of the HTML report, which filters mutants, selects states in a graph and opens
 * the collapsed part that a link points into. It only reads what is already in the page, and writes only text, never HTML. Without it, all content
 * is still visible. The page's Content Security Policy allows the script by its hash.
 */
export const pageScript = `'use strict';
document.documentElement.classList.add('js');
const all = (root, query) => [...root.querySelectorAll(query)];
const make = (name, text) => { const element = document.createElement(name); element.textContent = text; return element; };

for (const section of all(document, '[data-section=mutants]')) {
  const rows = all(section, 'tr[data-verdict]');
  const search = section.querySelector('input');
  let verdict = '';
  const apply = () => {
    const text = search.value.toLowerCase();
    for (const row of rows) {
      row.hidden = (verdict !== '' && row.dataset.verdict !== verdict) || !row.textContent.toLowerCase().includes(text);
    }
  };
  for (const button of all(section, '[data-filter]')) {
    button.addEventListener('click', () => {
      verdict = button.dataset.filter;
      for (const other of all(section, '[data-filter]')) other.setAttribute('aria-pressed', String(other === button));
      apply();
    });
  }
  search.addEventListener('input', apply);
}

for (const graph of all(document, '.stategraph')) {
  const picture = graph.querySelector('.graph');
  if (!picture) continue;
  const panel = graph.querySelector('.picked');
  const steps = all(graph, '.step');
  const pick = (id) => {
    for (const state of all(graph, '.state')) state.classList.toggle('now', state.dataset.state === id);
    for (const step of steps) step.classList.toggle('now', step.dataset.from === id);
    for (const chip of all(graph, '[data-action]')) chip.removeAttribute('aria-pressed');
    const item = all(graph, '.states li').find((li) => li.dataset.state === id);
    panel.replaceChildren(...(item ? item.cloneNode(true).childNodes : []));
    const list = document.createElement('ul');
    for (const step of steps) {
      if (step.dataset.from !== id) continue;
      for (const label of step.querySelector('title').textContent.split('\\n')) {
        const entry = document.createElement('li');
        const button = make('button', label + ' → ' + step.dataset.to);
        button.type = 'button';
        button.addEventListener('click', () => pick(step.dataset.to));
        entry.append(button);
        list.append(entry);
      }
    }
    panel.append(make('h5', list.childElementCount === 0 ? 'No steps' : 'Steps'), list);
  };
  picture.addEventListener('click', (event) => {
    const state = event.target.closest('.state');
    if (state) pick(state.dataset.state);
  });
  const states = all(picture, '.state').sort((a, b) => a.dataset.state - b.dataset.state);
  picture.addEventListener('keydown', (event) => {
    const offset = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1, Enter: 0, ' ': 0 }[event.key];
    const index = states.indexOf(event.target.closest('.state'));
    if (offset === undefined || index < 0) return;
    event.preventDefault();
    const next = states[(index + offset + states.length) % states.length];
    for (const state of states) state.setAttribute('tabindex', state === next ? '0' : '-1');
    next.focus();
    pick(next.dataset.state);
  });
  for (const chip of all(graph, '[data-action]')) {
    chip.addEventListener('click', () => {
      const on = chip.getAttribute('aria-pressed') !== 'true';
      for (const other of all(graph, '[data-action]')) other.setAttribute('aria-pressed', String(on && other === chip));
      for (const step of steps) step.classList.toggle('now', on && step.dataset.actions.split(' ').includes(chip.dataset.action));
    });
  }
  let scale = 0;
  const naturalWidth = Number(picture.getAttribute('width'));
  for (const button of all(graph, '[data-zoom]')) {
    button.addEventListener('click', () => {
      const factor = { fit: 0, in: 1.25, out: 0.8 }[button.dataset.zoom];
      scale = factor === 0 ? 0 : (scale || picture.getBoundingClientRect().width / naturalWidth) * factor;
      picture.classList.toggle('sized', scale !== 0);
      picture.style.width = scale === 0 ? '' : naturalWidth * scale + 'px';
    });
  }
}

const reveal = (hash) => {
  const target = document.getElementById(hash.slice(1));
  if (!target?.closest('details')) return;
  for (const details of all(document, 'details')) if (details.contains(target)) details.open = true;
  target.scrollIntoView();
};
reveal(location.hash);
addEventListener('hashchange', () => reveal(location.hash));
// A second click on a link does not change the hash, although the reader may have closed its target.
for (const link of all(document, '.protocols a')) link.addEventListener('click', () => reveal(link.hash));

const links = all(document, 'nav a');
const watcher = new IntersectionObserver((entries) => {
  for (const entry of entries) {
    if (!entry.isIntersecting) continue;
    for (const link of links) link.classList.toggle('here', link.hash === '#' + entry.target.id);
  }
}, { rootMargin: '-20% 0px -70% 0px' });
for (const section of all(document, 'main > section')) watcher.observe(section);
`;
