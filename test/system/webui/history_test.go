package webui

import "testing"

// busyHistory replaces the history with 400 starts within 40 seconds, which is more than one page. Requests for older
// entries wait for a call of releaseOlder.
const busyHistory = `(() => {
	const realFetch = fetch, began = Math.floor(Date.now() / 1000) - 100;
	const released = new Promise((resolve) => { window.releaseOlder = resolve; });
	Object.assign(window, { starts: 400, olderRequests: 0 });
	window.fetch = async (url, options) => {
		if (!String(url).includes('api/moments')) return realFetch(url, options);
		const query = new URL(url, document.baseURI).searchParams;
		if (query.has('until')) {
			window.olderRequests++;
			await released;
		}
		const until = Date.parse(query.get('until')) / 1000 || Infinity;
		const all = Array.from({ length: window.starts }, (_, i) => ({ key: 'k' + i, time: began + i / 10,
			kind: 'process', level: 'info', state: 'STARTING', process: 'mail', text: 'mail is STARTING' }));
		return Response.json({ moments: all.filter((e) => e.time <= until).slice(-query.get('limit')) });
	};
	return true;
})()`

// A fast restart loop neither closes an expanded row nor makes the page load its older entries again.
func TestBusyHistory(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 0, mailSet)
	h := w.nodes[0]
	h.comes("mail", "RUNNING")
	tb := b.open(t, h.site+"ui/help")
	get[bool](tb, busyHistory)
	tb.click("#nav a", "History")
	tb.click(".fold summary", "299 times")
	get[bool](tb, `(releaseOlder(), true)`)
	tb.until("the older entries arrive", `T.find('.fold summary', '399 times')`)
	get[int](tb, `++window.starts`)
	h.must("supervisor.stopProcess", "mail") // Any event makes the page load new entries.
	tb.until("the new entry arrives", `T.find('.fold summary', '400 times')`)
	if !get[bool](tb, `T.find('.fold details').open`) {
		t.Error("the expanded row has closed")
	}
	if n := get[int](tb, `window.olderRequests`); n != 1 {
		t.Errorf("got %d requests for older entries, want 1", n)
	}
	tb.calm()
}
