package systemd

import (
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/envfile"
)

// envDialect is how systemd reads an EnvironmentFile.
var envDialect = draft.EnvDialect{
	Agrees: systemdAgrees,
	Differences: "systemd ignores a line with export, keeps a comment after a value, " +
		"and treats backslashes as a shell does",
}

func systemdAgrees(v envfile.Variable) bool {
	name, written, _ := strings.Cut(v.Statement, "=")
	if !draft.IsVariableName(strings.TrimSpace(name)) || strings.TrimSpace(written) != v.Literal {
		return false
	}
	switch {
	case strings.HasPrefix(v.Literal, "'"):
		return true
	case strings.HasPrefix(v.Literal, `"`):
		unescape := strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\$`, "$", "\\`", "`", "\\\n", "")
		return v.Value == unescape.Replace(draft.Unquote(v.Literal))
	}
	return !strings.Contains(v.Literal, `\`)
}
