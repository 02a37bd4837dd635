package webui

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestClickWhileThePageMoves changes the page after the test has aimed at a button.
func TestClickWhileThePageMoves(t *testing.T) {
	tb := newBrowser(t).tab(t)
	for name, change := range map[string]string{
		"another button takes its place": `remove.parentNode.hidden = false`,
		"its element is reused":          `undo.innerText = 'Stop'; document.body.insertAdjacentHTML('beforeend', '<p><button>Undo</button>')`,
		"it is disabled for one click":   `undo.disabled = true; undo.onpointerup = () => setTimeout(() => { undo.disabled = false; })`,
	} {
		tb.do(chromedp.Navigate(`data:text/html,<p hidden><button>Remove</button><p><button>Undo</button>`))
		get[bool](tb, `(() => {
			const [remove, undo] = document.querySelectorAll('button');
			window.pressed = '';
			window.onclick = (e) => { window.pressed += e.target.innerText; };
			undo.scrollIntoView = () => queueMicrotask(() => { delete undo.scrollIntoView; `+change+`; });
			return true;
		})()`)
		tb.click("button", "Undo")
		if got := get[string](tb, "window.pressed"); got != "Undo" {
			t.Errorf("%s: the page got the clicks %q, want Undo", name, got)
		}
	}
}
