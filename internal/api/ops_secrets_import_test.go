package api

import "testing"

func TestImportWarnsOfShellSyntax(t *testing.T) {
	for value, wantsWarning := range map[string]bool{
		"$HOST/db": true, `"${HOST}"`: true, `"$(cat key)"`: true, "`date`": true,
		"'$HOST'": false, `"\$HOST"`: false, "5$": false,
	} {
		_, warnings, err := parseSecretFile("shop", ".env", "KEY="+value)
		if err != nil || (len(warnings) > 0) != wantsWarning {
			t.Errorf("%s: got %q, %v; want a warning: %t", value, warnings, err, wantsWarning)
		}
	}
}
