package config

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

// TestHintsForErrors checks complete error messages: Supervisor's text, followed by the position and a hint.
func TestHintsForErrors(t *testing.T) {
	for text, want := range map[string][2]string{
		"[program:p]\ncommand=x\nautostart=maybe": {
			"@F@:4: [program:p] autostart: not a valid boolean value: 'maybe' in section 'program:p' (file: '@F@') (expected true or false)",
			"not a valid boolean value: 'maybe' in section 'program:p' (file: '@F@') (line 4: autostart: expected true or false)"},
		"[program:p]\ncommand=date +%d": {
			"@F@:3: [program:p] command: Format string 'date +%d' for 'program:p.command' is badly formatted: %d format: a real number is required, not dict " +
				"in section 'program:p' (file: '@F@') (a percent sign is written %%)",
			"Format string 'date +%d' for 'program:p.command' is badly formatted: %d format: a real number is required, not dict " +
				"in section 'program:p' (file: '@F@') (line 3: a percent sign is written %%)"},
		"[group:g]\nprograms=none": {
			"@F@:3: [group:g]: [group:g] names unknown program or fcgi-program none (there is no [program:x] section of that name)",
			"[group:g] names unknown program or fcgi-program none (@F@:3: there is no [program:x] section of that name)"},
		"umask=99": {
			"@F@:2: [supervisord] umask: 99 can not be converted to an octal type (expected octal digits, as in 022)",
			"99 can not be converted to an octal type (@F@:2: umask: expected octal digits, as in 022)"},
		"[rest]\nprefix=api": {"@F@:3: [rest] prefix: 'api' is not a path like /api",
			"'api' is not a path like /api (@F@:3: prefix)"},
	} {
		_, dir, err := loadText(t, daemon+text+"\n", Flags{})
		var bad *Error
		if !errors.As(err, &bad) {
			t.Fatalf("%s: %v", text, err)
		}
		show := strings.NewReplacer(filepath.Join(dir, conf), "@F@").Replace
		same(t, text, []string{show(err.Error()), show(bad.Explained())}, want[:])
	}
}
