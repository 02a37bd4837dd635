// This module turns a log line into styled spans, as a terminal would show it, and marks search matches.

// escapeSequence matches the ECMA-48 escape sequences: control sequences, strings such as window titles, and
// short sequences such as ESC ( B.
const escapeSequence = /\x1b(?:\[([0-?]*)[ -/]*([@-~])|[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)|[ -/]+[0-~]|[0-Z\\^-~])/g;

// parseAnsi splits text into spans with CSS classes for their terminal colours. Bright colours look like normal
// ones. It drops other escape sequences and any text that a carriage return overwrites.
export function parseAnsi(text) {
  text = text.replace(/\r+$/, '');
  text = text.slice(text.lastIndexOf('\r') + 1);
  if (!text.includes('\x1b')) return [{ text }];
  const out = [];
  let style = {}, from = 0;
  const addSpan = (to) => { if (to > from) out.push({ text: text.slice(from, to), ...style }); };
  for (const m of text.matchAll(escapeSequence)) {
    addSpan(m.index);
    from = m.index + m[0].length;
    if (m[2] === 'm' && !/[^\d;:]/.test(m[1])) style = applySgr(style, m[1].split(/[;:]/).map(Number));
  }
  addSpan(text.length);
  return out;
}

// rgb returns the red, green and blue values of entry n of the 256-colour table.
function rgb(n) {
  if (n >= 232) return Array(3).fill((n - 232) * 10 + 8);
  return [Math.floor((n - 16) / 36), Math.floor((n - 16) / 6) % 6, (n - 16) % 6].map((v) => (v ? v * 40 + 55 : 0));
}

// applySgr returns the style that results from the codes of a Select Graphic Rendition sequence.
function applySgr(style, codes) {
  const c = new Set(style.kind?.split(' '));
  let { color } = style;
  const setColour = (letter, n) => {
    for (const k of c) if (k[0] === letter) c.delete(k);
    if (letter === 'f') color = undefined;
    if (n >= 0) c.add(letter + n);
  };
  for (let i = 0; i < codes.length; i++) {
    const k = codes[i];
    if (k === 0) { c.clear(); color = undefined; }
    else if (k === 1 || k === 3 || k === 4) c.add(`s${k}`);
    else if (k === 22 || k === 23 || k === 24) c.delete(`s${k === 22 ? 1 : k - 20}`);
    else if (k >= 30 && k < 38) setColour('f', k - 30);
    else if (k >= 40 && k < 48) setColour('g', k - 40);
    else if (k >= 90 && k < 98) setColour('f', k - 90);
    else if (k >= 100 && k < 108) setColour('g', k - 100);
    else if (k === 39 || k === 49) setColour(k === 39 ? 'f' : 'g', -1);
    else if (k === 38 || k === 48) {
      const wide = codes[i + 1] === 5 ? codes.slice(i + 2, i + 3) : codes.slice(i + 2, i + 5);
      i += 1 + wide.length;
      const table = wide.length === 1;
      setColour(k === 38 ? 'f' : 'g', table && wide[0] < 16 ? wide[0] % 8 : -1);
      if (k === 38 && !(table && wide[0] < 16)) color = `rgb(${table ? rgb(wide[0]) : wide})`;
    }
  }
  return { kind: [...c].join(' '), color };
}

const joinText = (list) => list.map((s) => s.text).join('');

// stripAnsi returns text without terminal escape sequences.
export const stripAnsi = (text) => joinText(parseAnsi(text));

export function prettyJSON(text) {
  if (!/^\s*[{[]/.test(text)) return text;
  try { return JSON.stringify(JSON.parse(text), null, 2); } catch { return text; }
}

// markMatches splits spans at the matches of a regular expression, and sets hit on the matching spans.
export function markMatches(list, test) {
  if (!test) return list;
  const text = joinText(list);
  const out = [];
  const hits = [...text.matchAll(test)].filter((m) => m[0]).map((m) => [m.index, m.index + m[0].length]);
  let at = 0;
  for (const s of list) {
    let from = at;
    const end = at + s.text.length;
    for (const [a, b] of hits) {
      if (b <= from || a >= end) continue;
      const x = Math.max(a, from), y = Math.min(b, end);
      if (x > from) out.push({ ...s, text: text.slice(from, x) });
      out.push({ ...s, text: text.slice(x, y), hit: true });
      from = y;
    }
    if (from < end) out.push({ ...s, text: text.slice(from, end) });
    at = end;
  }
  return out;
}
