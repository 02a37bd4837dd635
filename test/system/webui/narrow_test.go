package webui

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// lengthy has names as long as they get.
var lengthy = strings.ReplaceAll(`[group:acquisition-and-calibration-of-the-northern-antennas]
programs=NAME
[program:NAME]
command=/bin/cat
startsecs=0
[program:another-NAME]
command=/bin/sh -c "echo the-configuration-of-NAME-cannot-be-read >&2; exit 1"
startretries=0
`, "NAME", "synchronisation_of_the_reference_clock_with_the_remote_station_0042")

// cut lists what of the rows, chips and menu of a page cannot be seen whole: it is beyond the screen, or in a box that hides a part of it.
const cut = `(() => {
	const bad = [];
	const whole = (e) => {
		const r = e.getBoundingClientRect();
		let ok = r.width > 0 && r.left >= 0 && r.right <= innerWidth + 0.5;
		for (let p = e; ok && p !== document.body; p = p.parentElement) ok = getComputedStyle(p).overflowX === 'visible' || p.scrollWidth <= p.clientWidth + 1;
		return ok;
	};
	for (const row of document.querySelectorAll('main [data-row]')) {
		const what = row.querySelector('a').innerText.slice(0, 30);
		for (const [part, css, least] of [['name', 'a', 1], ['state', '.st', 1], ['actions', '.tools :is(a, button)', ACTS]]) {
			const all = [...row.querySelectorAll(css)];
			if (all.length < least) bad.push(what + ' has ' + all.length + ' ' + part);
			else if (least && !all.every(whole)) bad.push('the ' + part + ' of ' + what + ' cannot be seen whole');
		}
	}
	for (const e of document.querySelectorAll('main .chip, #nav a')) if (e.getClientRects().length && !whole(e)) bad.push(e.innerText.slice(0, 30) + ' is cut');
	return bad;
})()`

// widthWithLongKey puts a long mount point into the key of a chart, and returns the width of the page. A real one needs root.
const widthWithLongKey = `(() => {
	document.querySelector('.keys li').append('/var/lib/containers/storage/overlay/' + '0123456789abcdef'.repeat(4));
	return document.documentElement.scrollWidth;
})()`

// TestNarrow has names, states and actions be seen whole on a phone, and on a screen of 1440 pixels that is zoomed to 200 %.
func TestNarrow(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, lengthy)
	w.operating(w.nodes...)
	const name = "synchronisation_of_the_reference_clock_with_the_remote_station_0042"
	w.nodes[0].comes("another-"+name, "FATAL")
	for _, screen := range []struct {
		name          string
		width, height int64
		options       []chromedp.EmulateViewportOption
	}{
		{"phone", 390, 844, []chromedp.EmulateViewportOption{chromedp.EmulateMobile, chromedp.EmulateTouch}},
		{"zoom", 720, 450, []chromedp.EmulateViewportOption{chromedp.EmulateScale(2)}},
	} {
		t.Run(screen.name, func(t *testing.T) {
			tb := b.tab(t)
			tb.do(chromedp.EmulateViewport(screen.width, screen.height, screen.options...))
			for address, acts := range map[string]int{ // at least so many buttons in a row
				"ui/": 2, "ui/?view=apps": 2, "ui/?view=nodes": 0, "ui/processes": 3, "ui/nodes/node_a": 3,
				"ui/apps/acquisition-and-calibration-of-the-northern-antennas": 3,
			} {
				tb.visit(w.nodes[0].site + address)
				tb.until(address+" has rows", `document.querySelector('main [data-row]')`)
				for _, text := range get[[]string](tb, strings.ReplaceAll(cut, "ACTS", strconv.Itoa(acts))) {
					t.Errorf("%s: %s", address, text)
				}
			}
			tb.visit(w.nodes[0].site + "ui/nodes/node_a/host")
			tb.until("a chart has a key", `document.querySelector('.keys li')`)
			if width := get[int64](tb, widthWithLongKey); width > screen.width {
				t.Errorf("a long mount point makes the page %d pixels wide", width)
			}
			tb.calm()
		})
	}
}
