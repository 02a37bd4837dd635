package importer_test

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

// TestEnvFileDialects gives the same env file to each source that reads one.
func TestEnvFileDialects(t *testing.T) {
	sources := []struct{ manager, file, text, note string }{
		{manager: "foreman", file: "Procfile", text: "web: a\n", note: "; differs: .env="},
		{manager: "godotenv", file: "process-compose.yml", text: "processes: {a: {command: a}}",
			note: "; differs: .env="},
		{manager: "systemd", file: "a.service", text: "[Service]\nExecStart=/bin/a\nEnvironmentFile=DIR/.env\n",
			note: "; differs: EnvironmentFile="},
	}
	for text, differing := range map[string]string{
		"# a comment\nA=hunter2\nB='b $C'\nC=\"a \\\"b\\\" c\"\r\nD=a#b$c\n": "",

		"export A=hunter2":      "foreman systemd",
		"A = hunter2":           "foreman",
		"A=hunter2 # b":         "foreman systemd",
		"A=hunter2 # b # c":     "foreman systemd godotenv",
		"A=\"hunter2\nmore\"":   "foreman",
		`A="hunter2\nmore"`:     "systemd",
		`A="hunter2\d"`:         "foreman godotenv",
		`A=hunter2\d`:           "systemd",
		"A=hunter2${B}":         "godotenv",
		`A="hunter2$B"`:         "godotenv",
		`A="hunter2\$B"`:        "",
		"A=\"hunter2":           "foreman systemd godotenv",
		"hunter2":               "foreman systemd godotenv",
		"A\x00=\x00hunter2\x00": "foreman systemd godotenv",
	} {
		for _, source := range sources {
			out, _, _ := importertest.Run(t, importertest.Files{source.file: source.text, ".env": text}, source.file)
			if want := strings.Contains(differing, source.manager); strings.Contains(out, source.note) != want {
				t.Errorf("%s with %q: want a note: %t, got\n%s", source.manager, text, want, out)
			}
			if strings.Contains(out, "hunter2") {
				t.Errorf("%s with %q: the output has the value:\n%s", source.manager, text, out)
			}
		}
	}
}
