package webui

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestClickWhileThePageMoves puts another button in the place that the test has aimed at.
func TestClickWhileThePageMoves(t *testing.T) {
	tb := newBrowser(t).tab(t)
	tb.do(chromedp.Navigate(`data:text/html,<p hidden><button>Remove</button><p><button>Undo</button>`))
	get[bool](tb, `(() => {
		window.pressed = '';
		window.onclick = (e) => { window.pressed += e.target.innerText; };
		T.find('button', 'Undo').scrollIntoView = () => queueMicrotask(() => { document.querySelector('p').hidden = false; });
		return true;
	})()`)
	tb.click("button", "Undo")
	if got := get[string](tb, "window.pressed"); got != "Undo" {
		t.Errorf("the page got the clicks %q, want Undo", got)
	}
}
