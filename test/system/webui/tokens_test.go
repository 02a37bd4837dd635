package webui

import (
	"encoding/base64"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// as has a tab log in.
func (tb *tab) as(user string) {
	tb.t.Helper()
	call(tb, network.SetExtraHTTPHeaders, network.SetExtraHTTPHeadersParams{Headers: network.Headers{"Authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":pw"))}})
}

// TestTokens has a token made, used and revoked: by an admin, and by nobody in particular where there is no login.
func TestTokens(t *testing.T) {
	b := newBrowser(t)
	for user, users := range map[string]string{"": "", "ada": "[user:ada]\npassword=pw\nrole=admin\n[user:otto]\npassword=pw\nrole=operate\n"} {
		t.Run("by "+user, func(t *testing.T) {
			w := newWorld(t, 0, "[supervisord]\naudit=true\n[program:mail]\ncommand=/bin/cat\n"+users)
			h := w.nodes[0]
			status := func(token string) int {
				r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, h.site+"supervisor/getState", nil)
				w.must(err)
				r.Header.Set("Authorization", "Bearer "+token)
				answer, err := client.Do(r)
				if err != nil {
					return 0
				}
				answer.Body.Close()
				return answer.StatusCode
			}
			w.until("it answers", func() string {
				if status("") == 0 {
					return "it does not"
				}
				return ""
			})
			tb := b.tab(t)
			if user != "" {
				tb.as("otto")
				tb.visit(h.site + "ui/tokens")
				tb.until("who is no admin is told so", `T.find('main .empty', 'requires the role admin') && !T.find('main form') && !T.find('#nav a', 'Tokens')`)
				tb.as(user)
			}
			tb.visit(h.site + "ui/")
			tb.click("#nav a", "Tokens")
			tb.until("there is none", `T.find('main .empty', 'a script log in')`)
			tb.pictures("no-tokens")
			tb.fill("main [name=name]", "deploy")
			tb.fill("main [name=expires]", "soon")
			tb.click("main form button", "Create")
			tb.until("a wrong value is told, and what was typed stays", `T.find('main .note.bad', 'soon is not a duration') && document.querySelector('main [name=name]').value === 'deploy'`)
			tb.fill("main [name=expires]", "30d")
			tb.keys("\r")
			secret := awaitValue[string](tb, "it is shown", `document.querySelector('main .secret')?.value`)
			if got := status(secret); !strings.HasPrefix(secret, "svt_") || got != 200 {
				t.Errorf("%q is answered %d", secret, got)
			}
			tb.until("the list has it", `T.find('main tbody tr', 'deploy')?.innerText.includes('29 d 23 h left')`)
			tb.accessible("tokens")
			tb.click("main button", "Copy")
			tb.until("it is copied", `T.find('main [role=status]', 'Copied')`)
			tb.fill("main [name=programs]", "x")
			call(tb, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Commands: []string{"selectAll", "paste"}})
			tb.until("whole", `document.querySelector('main [name=programs]').value === `+quote(secret))

			tb.visit(h.site + "ui/tokens")
			tb.until("it is shown once", `T.find('main tbody tr', 'deploy') && !document.querySelector('main .secret')`)
			tb.fill("main [name=name]", "deploy")
			tb.keys("\r")
			tb.until("there is one already", `T.find('main .note.bad', 'There is a token deploy already')`)
			tb.do(chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile, chromedp.EmulateTouch))
			tb.until("it fits on a phone", `document.documentElement.scrollWidth <= 390`)
			tb.click("main [data-do=revoke]", "")
			tb.agree()
			tb.until("it is gone", `T.find('main .note', 'The token deploy is revoked') && T.find('main .empty')`)
			if got := status(secret); got != 401 {
				t.Errorf("what was revoked is answered %d", got)
			}
			tb.calm()
			w.must(filepath.WalkDir(h.Dir, func(path string, entry fs.DirEntry, err error) error {
				if err != nil || !entry.Type().IsRegular() {
					return err
				}
				data, err := os.ReadFile(path)
				if errors.Is(err, fs.ErrNotExist) {
					return nil // The daemon has renamed a temporary file.
				}
				if strings.Contains(string(data), secret) {
					t.Errorf("%s has the token", path)
				}
				return err
			}))
		})
	}
}
