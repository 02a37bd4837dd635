package procfile

import (
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/envfile"
)

// envDialect is how foreman reads .env.
var envDialect = draft.EnvDialect{
	Agrees: foremanAgrees,
	Differences: "foreman ignores a line with export or with a space before =, keeps comments and spaces in a value, " +
		`reads one line for each value, and knows only the escapes \n, \" and \\`,
}

func foremanAgrees(v envfile.Variable) bool {
	isOneBareLine := v.Statement == v.Name+"="+v.Literal && v.Line == v.LastLine
	if !isOneBareLine || !draft.ConsistsOf(v.Name, draft.Letters+draft.Digits+"_") {
		return false
	}
	if !strings.HasPrefix(v.Literal, `"`) {
		return true
	}
	// foreman replaces \n first, and then drops each backslash that is not itself escaped.
	value := strings.ReplaceAll(draft.Unquote(v.Literal), `\n`, "\n")
	return v.Value == strings.NewReplacer(`\\`, `\`, "\\\n", "\\\n", `\`, "").Replace(value)
}
