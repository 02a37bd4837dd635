package importer

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// fuzzFormat demands that a file is either refused at its own line, or translated into text that the daemon accepts.
func fuzzFormat(f *testing.F, name string, seeds ...string) {
	for _, seed := range seeds {
		f.Add(seed)
	}
	path := filepath.Join(f.TempDir(), name)
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "EnvironmentFile") || strings.Contains(text, "env_file") || strings.Contains(text, "include") {
			t.Skip("it names other files")
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		result, err := translate([]string{path})
		if err != nil && !strings.HasPrefix(err.Error(), path+":") {
			t.Fatal(err)
		}
		if err == nil {
			result.render()
		}
	})
}

func FuzzProcfile(f *testing.F) { fuzzFormat(f, "Procfile", "web: A=1 a 'b ;c' %\nrelease: /b\n") }

func FuzzCrontab(f *testing.F) {
	fuzzFormat(f, "crontab", "A='b'\nSHELL=\n*/5 1-3 * * sun a\\% %b\n@reboot root c\n")
}

func FuzzUnit(f *testing.F) {
	fuzzFormat(f, "a@b.service", "[Unit]\nAfter=a.service\n[Service]\nType=oneshot\nEnvironment=\"A=b c\"\nRestart=always\n"+
		"ExecStart=-@/a %i ${A} $B \\\n \\x41 ; b\nLimitAS=1G:2G\nMemoryMax=1M\nRestartSec=1s\nCapabilityBoundingSet=~A\n")
}

func FuzzPM2(f *testing.F) {
	fuzzFormat(f, "dump.pm2", `{"apps":[{"script":"a.js","args":["b"],"env":{"A":"'"},"instances":2,"kill_timeout":1}]}`)
}

func FuzzCompose(f *testing.F) {
	fuzzFormat(f, "process-compose.yml", "processes:\n a: &a {command: a, environment: ['A=${B}'], replicas: 2}\n"+
		" b: {<<: *a, depends_on: {a: {condition: x}}, readiness_probe: {http_get: {port: 1}}}\n")
}

func FuzzPlugins(f *testing.F) {
	fuzzFormat(f, "a.conf", "[program:a]\ndependent_startup=true\ndependent_startup_wait_for=a:exited\n"+
		"[eventlistener:l]\ncommand=memmon -p a=1MB\n[ctlplugin:quick]\n")
}

func FuzzTimes(f *testing.F) {
	f.Add("Mon..Sun *-1,2-* 01..03:0/5:01 UTC")
	f.Add("1min 2.5s")
	f.Fuzz(func(t *testing.T, text string) {
		parseCalendar(text)
		if d, _ := parseSpan(text); d < 0 && d != forever {
			t.Errorf("%v", d)
		}
	})
}

// FuzzEscape demands that the daemon reads every word and every variable as the source has it.
func FuzzEscape(f *testing.F) {
	for _, seed := range []string{"", "a ;b #c", "it's", `'a' "b"`, "50%(here)s", " a\n\n #b \n", `\`, "a\u00a0;\x1c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\r\ufeff") {
			t.Skip("no source has it")
		}
		p := &program{section: "a", env: map[string]variable{"A": {name: "A", value: text}}}
		p.set("command", joinWords("a", text))
		doc, err := ini.Parse("", p.render())
		if err != nil {
			t.Fatal(err)
		}
		read := func(key string) string {
			v, _ := doc.Lookup("program:a", key)
			value, _ := ini.Expand(strings.ReplaceAll(v.Text, "%(here)s", "/"), key, ini.Vars{"program_name": "a"})
			return value
		}
		words, _ := ini.Split(read("command"))
		pairs, _ := ini.Pairs(read("environment"))
		if !slices.Equal(words, []string{"/usr/bin/env", "A=" + text, "a", text}) &&
			!(slices.Equal(words, []string{"a", text}) && slices.Equal(pairs, []ini.Pair{{Key: "A", Value: text}})) {
			t.Errorf("%q and %q from\n%s", words, pairs, p.render())
		}
	})
}
