// What the tests know of the pages. It is there before the scripts of a page run.
window.T = {
  seen: (e) => e && e.getClientRects().length > 0,
  find: (css, text = '') => [...document.querySelectorAll(css)].find((e) => T.seen(e) && e.innerText.includes(text)),
  text: (css) => document.querySelector(css)?.innerText.replace(/\s+/g, ' ').trim() || '',
  row: (name) => [...document.querySelectorAll('tr[data-row]')].find((r) => r.querySelector('th a')?.innerText === name),
  rows: () => [...document.querySelectorAll('tr[data-row]')].map((r) => r.querySelector('th a').innerText),
  state: (name) => T.row(name)?.querySelector('.c-state')?.innerText.trim() || '',
  // running returns how many processes of a program, given as group:name, the chips of the map show as RUNNING.
  running: (program) => [...document.querySelectorAll('.chips .chip.good')]
    .filter((e) => e.title.startsWith(program) && e.innerText.includes('RUNNING'))
    .reduce((sum, e) => sum + Number(e.querySelector('b')?.innerText.slice(1) || 1), 0),
  live: () => T.text('.lamp') === 'live',
  // inPane reports whether a line of a log can be read without scrolling.
  inPane: (line) => {
    const l = line.getBoundingClientRect(), pane = line.closest('.pane').getBoundingClientRect();
    return l.top >= pane.top && l.bottom <= pane.bottom;
  },
  // point is where a click hits an element, null while none would.
  point: (e) => {
    if (!T.seen(e) || e.disabled || e.getAttribute('aria-disabled') === 'true') return null;
    e.scrollIntoView({ block: 'center', behavior: 'instant' });
    return [...e.getClientRects()].map((r) => ({ x: r.left + r.width / 2, y: r.top + r.height / 2 }))
      .find(({ x, y }) => e.contains(document.elementFromPoint(x, y))) || null;
  },
  // aim returns the point of the element that find returns. Until a click has reached that element, T.pendingClick is
  // set and no other element gets mouse events.
  aim: (find) => {
    const at = T.point(find());
    if (at) T.pendingClick = { find, hasMissed: false };
    return at;
  },
  // successes has the texts of the notices of success that have gone since the last click.
  successes: [],
  notice: (kind, text) => T.find(`.toast.${kind}`, text)?.innerText
    || (kind === 'done' && T.successes.find((s) => s.includes(text))),
  // when resolves to what f returns as soon as it is true; to null when it takes too long.
  when: (f, ms) => new Promise((resolve) => {
    const end = (v) => { observer.disconnect(); clearInterval(timer); clearTimeout(limit); resolve(v); };
    const look = () => { try { const v = f(); if (v) end(v); } catch { /* not there yet */ } };
    const observer = new MutationObserver(look);
    const timer = setInterval(look, 100); // what changes without the document
    const limit = setTimeout(() => end(null), ms);
    observer.observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
    look();
  }),
  clock: () => performance.timeOrigin + performance.now(),
};
for (const type of ['pointerdown', 'mousedown', 'pointerup', 'mouseup', 'click']) {
  addEventListener(type, (event) => {
    const click = T.pendingClick;
    if (!click) return;
    // The element is looked up again, because the page may have reused it for something else.
    try { click.hasMissed ||= !click.find().contains(event.target); } catch { click.hasMissed = true; }
    if (click.hasMissed) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (type === 'click') {
      T.pendingClick = null;
      T.successes = [];
    }
  }, true);
}
// A notice of success disappears after a few seconds, possibly before a slow test looks for it.
new MutationObserver((changes) => {
  for (const e of changes.flatMap((c) => [...c.removedNodes])) {
    if (e.matches?.('.toast.done')) T.successes.push(e.textContent);
  }
}).observe(document, { subtree: true, childList: true });
