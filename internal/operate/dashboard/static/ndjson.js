// This module reads responses that have one JSON document on each line.

// readLines yields batches of unparsed lines as the response arrives. The first batch is empty. An error has the
// property isFinal if a repetition of the request would fail too.
export async function* readLines(url, signal) {
  const r = await fetch(url, { cache: 'no-store', signal });
  if (!r.ok) {
    throw Object.assign(new Error((await r.json().catch(() => ({}))).message || `The node answered ${r.status}`),
      { isFinal: r.status < 500 });
  }
  const body = r.body.getReader(), decoder = new TextDecoder();
  try {
    yield [];
    for (let rest = '', got; !(got = await body.read()).done;) {
      signal?.throwIfAborted();
      const lines = (rest + decoder.decode(got.value, { stream: true })).split('\n');
      rest = lines.pop();
      yield lines.filter(Boolean);
    }
  } finally {
    body.cancel().catch(() => {}); // This releases the connection if the caller stops early.
  }
}
