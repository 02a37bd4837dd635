package importer_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

func TestNames(t *testing.T) {
	const unit = "[Service]\nExecStart=/bin/true\n"
	importertest.Check(t, []importertest.Case{
		{Name: "two files share one", Files: importertest.Files{"a/web.service": unit, "b/web.service": unit},
			Args: "a b",
			Want: "[group:a]\nprograms=a-web\n[program:b-web]\nprocess_name=web"},
		{Name: "a group and a program share one",
			Files: importertest.Files{"shop.service": unit, "cron.d/shop": "@daily root /bin/true\n"},
			Args:  "cron.d shop.service", Want: "[program:shop]\n[group:shop-2]"},
		{Name: "a file counts once", Files: importertest.Files{"web.service": unit, "notes": "Call: Eve\n"},
			Args: ". web.service",
			Want: "[program:web]\n![group\n!Call"},
	})
}

func TestRefusedOptions(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "a missing user does not become root",
			Files: importertest.Files{"a.service": "[Service]\nExecStart=/bin/true\nUser=no-such-user\n",
				"a.timer": "[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target\n"},
			Want: "user=nobody\nautostart=false\n; left out: User=no-such-user: this host has no user\n!schedule="},
		{Name: "wrong values",
			Files: importertest.Files{"a.service": "[Service]\nExecStart=/bin/true\nNice=99\nStandardOutput=file:/no/such/a\n"},
			Want:  "; left out: Nice=99: the daemon refuses\n; left out: StandardOutput="},
		{
			Name: "a cycle",
			Files: importertest.Files{"a.service": "[Unit]\nRequires=a2.service\n[Service]\nExecStart=/bin/true\n",
				"a2.service": "[Unit]\nRequires=a.service\n[Service]\nExecStart=/bin/true\n"},
			Want: "; left out: Requires=a2.service: the daemon refuses\ndepends_on=a",
		},
	})
}

func TestErrors(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"Procfile":              {"web: a\nnode index.js\n", "Procfile:2: the line is not NAME: COMMAND"},
		"Procfile.dev":          {"# caf\xe9\nweb: echo caf\xe9\n", "Procfile.dev:2: the line is not in UTF-8"},
		"b.service":             {"[Servic\x81]\nA=1\n", "b.service:1: the line is not in UTF-8"},
		"crontab":               {"@daily a\n61 * * * * a\n", "crontab:2: "},
		"cron.d/a":              {"@daily /bin/true\n", "cron.d/a:1: a job of a system crontab needs a user"},
		"a.service":             {"\nExecStart=/bin/true\n", "a.service:2: a section"},
		"process-compose.yaml":  {"processes:\n  a: 1\n  a: 2\n", "process-compose.yaml:3: the file is not valid YAML"},
		"ecosystem.config.json": {"{\n\"apps\": [,]}", "ecosystem.config.json:2: the file is not valid JSON"},
		"ecosystem.config.js":   {"module.exports = {}", "node -e "},
		"a.conf":                {"[program:a]\nnonsense\n", "a.conf:2: "},
		"notes":                 {"Call Eve\n", "notes:1: the format is not recognised"},
	} {
		out, stderr, status := importertest.Run(t, importertest.Files{name: c.text}, name)
		if status != 2 || out != "" || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: status %d, %q, %q; want %q", name, status, out, stderr, c.want)
		}
	}
}

func TestEncodings(t *testing.T) {
	for name, text := range map[string]string{
		"Procfile":  "# note\nweb: echo é\n",
		"jobs":      "A=é\n@daily echo\n",
		"a.service": "[Service]\nExecStart=/bin/echo \\\n é\n",
		"a.yml":     "processes:\n  a:\n    command: echo é\n",
		"a.json":    "{\"apps\": [\n{\"script\": \"é.js\"}]}\n",
		"a.conf":    "[program:a]\ncommand=é\n",
	} {
		little, big := "\xff\xfe", "\xfe\xff"
		for _, unit := range utf16.Encode([]rune(text)) {
			little += string([]byte{byte(unit), byte(unit >> 8)})
			big += string([]byte{byte(unit >> 8), byte(unit)})
		}
		want, _, _ := importertest.Run(t, importertest.Files{"app/" + name: text}, "app/"+name)
		for _, variant := range []string{"\ufeff" + text, little, big, strings.TrimSpace(text),
			strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r")} {
			if got, stderr,
				_ := importertest.Run(t, importertest.Files{"app/" + name: variant}, "app/"+name); got != want ||
				want == "" {
				t.Errorf("%q gives\n%s%s\nwant\n%s", variant, got, stderr, want)
			}
		}
	}
}

func TestReport(t *testing.T) {
	given := importertest.Files{"a.service": "[Service]\nExecStart=/bin/true\nRestart=on-abort\nNew=1\n" +
		"[Install]\nWantedBy=multi-user.target\n"}
	out, _, status := importertest.Run(t, given, "a.service", "--report", "-o", "json")
	var rows []struct{ Name, Result string }
	if err := json.Unmarshal([]byte(out), &rows); err != nil || status != 1 || len(rows) != 4 ||
		rows[0].Result != "same" || rows[1].Result != "differs" || rows[2].Result != "left out" {
		t.Errorf("status %d, %v: %s", status, err, out)
	}
	if out, _, _ = importertest.Run(t, given, "--report", "a.service"); !strings.HasPrefix(out,
		"a.service:2  ExecStart  same ") {
		t.Error(out)
	}
}
