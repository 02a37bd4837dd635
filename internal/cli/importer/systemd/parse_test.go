package systemd

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

func FuzzTimes(f *testing.F) {
	f.Add("Mon..Sun *-1,2-* 01..03:0/5:01 UTC")
	f.Add("1min 2.5s")
	f.Fuzz(func(t *testing.T, text string) {
		parseCalendar(text)
		if d, _ := draft.ParseSpan(text); d < 0 && d != draft.Forever {
			t.Errorf("%v", d)
		}
	})
}

func TestSplitUnitWords(t *testing.T) {
	for text, want := range map[string][]string{
		`a  "b c" 'd "e"' ""`: {"a", "b c", `d "e"`, ""},
		`A="b c" it's`:        {"A=b c", "it's"},
		`a\sb \x41\t \d \\`:   {"a b", "A\t", `\d`, `\`},
	} {
		if got := splitUnitWords(text); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestParseCalendar(t *testing.T) {
	for text, want := range map[string]string{
		"weekly": "0 0 * * 1", "quarterly": "0 0 1 1,4,7,10 *", "*:0/15": "0/15 * * * *", "daily UTC": "0 0 * * *UTC",
		"Fri..Sun 08..10:05:30": "30 5 8-10 * * 5-6,0", "Monday, 12:00 Europe/Paris": "0 12 * * 1Europe/Paris",
		"*-*-01 6,18:00:00": "0 6,18 1 * *", "2030-01-01": "", "*-02~01": "", "Mon *-*-01": "", "soon": "",
	} {
		if plan, zone, err := parseCalendar(text); plan+zone != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q %q, %v; want %q", text, plan, zone, err, want)
		}
	}
}

func TestManagerIsOwnerOfHomeFolder(t *testing.T) {
	fields := findPasswdEntry(passwdName, "daemon")
	if fields == nil {
		t.Skip("needs the user daemon in /etc/passwd")
	}
	u := &unit{path: fields[passwdHome] + "/.config/systemd/user/a.service"}
	if got := u.findManager(); got.Account.HomeDir != fields[passwdHome] || got.Account.Uid == "0" || got.Doubt != "" {
		t.Errorf("got %+v with the doubt %q, want the user daemon", got.Account, got.Doubt)
	}
}
