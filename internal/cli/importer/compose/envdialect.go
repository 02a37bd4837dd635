package compose

import (
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/envfile"
)

// envDialect is how process-compose reads .env and env_file, with the library godotenv 1.5.
var envDialect = draft.EnvDialect{
	Agrees: godotenvAgrees,
	Differences: "process-compose expands ${NAME} and $NAME outside single quotes, drops the backslash of unknown " +
		"escapes, and begins a comment at the last # of a line",
}

func godotenvAgrees(v envfile.Variable) bool {
	if !draft.ConsistsOf(v.Name, draft.Letters+draft.Digits+"_.") {
		return false
	}
	inner := draft.Unquote(v.Literal)
	switch {
	case strings.HasPrefix(v.Literal, "'"):
		return !strings.HasSuffix(inner, `\`)
	case strings.HasPrefix(v.Literal, `"`):
		// godotenv also misreads an escape directly before the closing quote.
		rest := strings.NewReplacer(`\\`, " ", `\"`, " ", `\$`, " ", `\n`, " ", `\r`, " ").Replace(inner)
		return !strings.Contains(rest, `\`) && !hasReference(rest) &&
			!strings.HasSuffix(inner, `\`) && !strings.HasSuffix(inner, `"`)
	}
	_, written, _ := strings.Cut(v.Statement, "=")
	written = strings.TrimSpace(written)
	if comment := max(strings.LastIndex(written, " #"), strings.LastIndex(written, "\t#")); comment >= 0 {
		written = strings.TrimSpace(written[:comment])
	}
	return written == v.Value && !hasReference(written) && !strings.Contains(written, `\$`)
}

// hasReference reports whether godotenv would expand a part of a value. It knows only names in upper case.
func hasReference(value string) bool {
	for _, after := range strings.Split(value, "$")[1:] {
		if strings.IndexAny(strings.TrimPrefix(after, "{"), "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"+draft.Digits) == 0 {
			return true
		}
	}
	return false
}
