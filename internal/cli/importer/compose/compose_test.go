package compose_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

func TestCompose(t *testing.T) {
	withDotEnv := func(text string) importertest.Files {
		return importertest.Files{"process-compose.yml": text, ".env": "KEY=secret\n"}
	}
	importertest.Check(t, []importertest.Case{
		{Name: "variables stay in their file",
			Files: withDotEnv("processes:\n a:\n  command: a $$B\n  environment: ['B=${KEY}']\n"),
			Want:  "command=bash -c 'export B=\"${KEY}\"; exec a $B'\nenv_files=DIR/.env\n!secret"},
		{Name: "anchors and vars",
			Files: withDotEnv("vars: {N: 1}\nx-a: &a {command: 'a {{.N}}', is_tty: true}\nprocesses:\n a: {<<: *a}\n"),
			Args:  "", Want: "command=bash -c 'exec a 1'\n; left out: is_tty"},
		{Name: "probes", Files: withDotEnv("processes:\n a:\n  command: a\n  ready_log_line: up (1)\n" +
			"  liveness_probe: {exec: {command: /bin/b}, period_seconds: 2, http_header: x}\n"),
			Want: "ready_check=log:up \\(1\\)\nalive_check=bash -c 'exec /bin/b'\n" +
				"alive_period=2\nalive_timeout=1\n; left out: liveness_probe.http_"},
	})
}
