package scaffold

import (
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// bashCommands is a regular expression for the builtins and keywords that dash lacks, or that do more in bash.
const bashCommands = `\.|\[\[?|builtin|command|compgen|coproc|declare|disown|eval|function|kill|let|local|mapfile|` +
	`popd|printf|pushd|read|readarray|select|set|shopt|source|test|time|trap|type|typeset|ulimit|wait`

// bashFeatures lists regular expressions for the commands, operators, expansions and variables of bash. A needless
// match does no harm, because bash also runs the lines of a POSIX shell.
var bashFeatures = []string{
	`(^|[;&|(){!\x60]|\b(if|then|elif|else|while|until|do)\s|=\S*\s)\s*(` + bashCommands + `)\s`,
	`\b(echo|exec|export)\s+-|\becho\s.*\\`,
	`&>|[|;]&|>&\s*[^\d\s-]|\d\d[<>]|<<|[<>=(]\(|\+=|/dev/(tcp|udp)/`,
	`\$['"\[]|\$\(\s*<|\$\{(!|#?[\w@*]+([/^,@\[]|:[^-=?+]))|(^|[^$])\{\S*(,|\.\.)|\[\^|=~`,
	`\$\{?(BASH\w*|E?UID|EPOCH\w+|HOSTNAME|(HOST|OS)TYPE|PIPESTATUS|S?RANDOM|SECONDS)\b`,
}

// runInBash returns a command for /bin/sh that runs a line in bash.
func (d *draft) runInBash(line string) string {
	d.requireTools("bash")
	return "bash -c " + shellword.Quote(line)
}

// mayNeedBash reports whether a line of a Procfile may mean something else to /bin/sh than to bash, which Heroku uses.
// For example, dash runs "migrate &>log" in the background, and reports success.
func mayNeedBash(line string) bool {
	// Single quotes hide their content from both shells, unless they are escaped or within double quotes.
	line = regexp.MustCompile(`(\\.|"(?:\\.|[^"\\])*")|(')[^']*'`).ReplaceAllString(line, "$1$2")
	return regexp.MustCompile(strings.Join(bashFeatures, "|")).MatchString(line)
}

func isBuiltin(name string) bool {
	return regexp.MustCompile(`^(echo|` + bashCommands + `)$`).MatchString(name)
}
