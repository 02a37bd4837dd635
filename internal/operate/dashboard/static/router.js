// This module handles URLs and API requests. The path of a URL names the object and the query holds the view
// state, so every view can be bookmarked.
import { useLayoutEffect, useReducer } from './vendor/standalone.module.js';

// The base URL of the page is relative. Make it absolute before the first pushState changes its meaning.
const base = document.querySelector('base') || document.head.appendChild(document.createElement('base'));
base.href = base.getAttribute('href') ? base.href : new URL('..', location.href).href;
export const root = base.href;
// fetch rejects URLs that contain credentials. Reload the page, since the browser has cached the login by now.
if (new URL(root).username) location.replace(location.href);

const watchers = new Set();
const decode = (s) => { try { return decodeURIComponent(s); } catch { return s; } };
let route = parseLocation();
let writeTimer = 0;

function parseLocation() {
  const path = location.pathname.slice(new URL(root).pathname.length).replace(/^ui\/?/, '');
  const [page = '', ...args] = path.split('/').filter(Boolean).map(decode);
  return { page, args, query: Object.fromEntries(new URLSearchParams(location.search)) };
}

function notifyWatchers() { for (const w of watchers) w(); }

const queryString = (query) => {
  const s = new URLSearchParams(Object.entries(query).filter(([, v]) => v)).toString().replace(/%2C/g, ',')
    .replace(/%3A/g, ':');
  return s && '?' + s;
};

// pagePath builds a link below ui/ from path segments and a query.
export const pagePath = (parts, query = {}) => 'ui/' + parts.map(encodeURIComponent).join('/') + queryString(query);

export const currentRoute = () => route;

// splitNames parses a comma-separated list of names, and joinNames builds one. A backslash escapes a comma
// within a name.
export const splitNames = (text = '') =>
  (text.match(/(?:\\,|[^,])+/g) || []).map((name) => name.replaceAll('\\,', ','));
export const joinNames = (names) => [...names].map((name) => name.replaceAll(',', '\\,')).join();

// updateQuery changes the query of the current page. The view updates at once, but the URL is written later,
// because browsers limit how often it may change.
export function updateQuery(changes) {
  route = { ...route, query: { ...route.query, ...changes } };
  notifyWatchers();
  clearTimeout(writeTimer);
  writeTimer = setTimeout(writeLocation, 300);
}

function writeLocation() {
  clearTimeout(writeTimer);
  writeTimer = 0;
  history.replaceState(null, '', location.pathname + queryString(route.query));
}

export function navigate(href) {
  if (writeTimer) writeLocation();
  const from = location.pathname;
  history.pushState(null, '', new URL(href, root));
  route = parseLocation();
  notifyWatchers();
  if (from === location.pathname) return;
  scrollTo(0, 0);
  requestAnimationFrame(() =>
    /** @type {HTMLElement} */ (document.querySelector('main h1'))?.focus({ preventScroll: true }));
}

addEventListener('popstate', () => { route = parseLocation(); notifyWatchers(); });

// A plain click on a link to another dashboard page redraws the page without reloading it.
document.addEventListener('click', (e) => {
  const a = /** @type {HTMLAnchorElement} */ (/** @type {Element} */ (e.target).closest?.('a[href]'));
  if (!a || e.defaultPrevented || e.button || e.metaKey || e.ctrlKey || e.shiftKey || e.altKey) return;
  if (a.target || a.hasAttribute('download') || a.origin !== location.origin) return;
  if (!a.href.startsWith(root + 'ui/') || /^(api|static)\//.test(a.href.slice(root.length + 3))) return;
  e.preventDefault();
  if (a.hash) document.getElementById(a.hash.slice(1))?.focus();
  else navigate(a.href);
});

export function useRoute() {
  const [, redraw] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => { watchers.add(redraw); return () => watchers.delete(redraw); }, []);
  return route;
}

// apiURL returns the URL of an endpoint of the daemon's API.
export function apiURL(name, query = {}) {
  const s = new URLSearchParams(Object.entries(query).filter(([, v]) => v !== '' && v != null));
  return new URL('ui/api/' + name + (s.size === 0 ? '' : '?' + s), root).href;
}

// readResponse returns the JSON body of a response, or throws an error with the daemon's message.
async function readResponse(request) {
  let r;
  try { r = await request; } catch { throw new Error('The node does not respond'); }
  if (r.status === 204) return null;
  if (r.status === 401) throw new Error('Your login has ended');
  const body = await r.json().catch(() => {
    if (r.ok) throw new Error('The response of the node is incomplete');
    return {};
  });
  if (!r.ok) {
    throw Object.assign(new Error(body.message || `The node answered ${r.status} ${r.statusText}`),
      { status: r.status });
  }
  return body;
}

export const get = (name, query) => readResponse(fetch(apiURL(name, query), { cache: 'no-store' }));

/**
 * getSnapshot gives up after some seconds. Its error has isLoginRefused if the node, or a proxy in front of it, does
 * not accept the login. A proxy for single sign-on says that with a redirect.
 * @param {number} seconds
 * @returns {Promise<Doc.Snapshot>}
 */
export async function getSnapshot(seconds) {
  const r = await fetch(apiURL('snapshot'),
    { cache: 'no-store', redirect: 'manual', signal: AbortSignal.timeout(seconds * 1000) });
  if (r.ok) return r.json();
  const isLoginRefused = r.type === 'opaqueredirect' || [401, 403, 429].includes(r.status);
  throw Object.assign(new Error(`The node answered ${r.status}`), { isLoginRefused });
}

export const post = (name, body) => readResponse(fetch(apiURL(name), {
  method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body),
}));

// postForArchive returns the archive that a REST route of the daemon sends.
export async function postForArchive(path, query) {
  const request = fetch(new URL(path + queryString(query), root), { method: 'POST' });
  const r = await request.catch(() => null);
  if (!r?.ok) return readResponse(request); // This throws the reason.
  if (r.headers.get('Content-Type') !== 'application/gzip') throw new Error('The response is no archive. Sign in again.');
  return r.blob().catch(() => {
    throw new Error('The download broke off, or is too large for the browser. Use supervisorctl data save.');
  });
}
