package rollout

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// parseLegacyFailure splits the text of a failure that an older release has stored without its parts. Its strings are
// frozen copies of that release's wording. A text that it does not recognize is the cause.
func parseLegacyFailure(text string) progress.Failure {
	lines := strings.Split(text, "\n")
	f := progress.Failure{Cause: lines[0]}
	hasQuote := strings.Contains(text, "\n| ")
	for _, line := range lines[1:] {
		begins := func(prefixes ...string) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
		}
		switch {
		case begins("| "):
			f.Output = append(f.Output, strings.TrimPrefix(line, "| "))
		case begins("the last lines of its "):
			f.Output = append(f.Output, "["+strings.TrimSuffix(strings.TrimPrefix(line, "the last lines of its "), ":")+"]")
		case hasQuote && begins("the last lines of ", "last output", "exception: "):
			// These lines introduce or repeat the output.
		case begins("If the program cannot run twice", "The spare did not pass"):
			// An older release gave this advice without evidence.
		case len(f.Output) > 0 && !begins("template:"), begins("that node has the output in ", "the host "):
			f.Advice = append(f.Advice, line)
		default:
			f.Cause += "\n" + line
		}
	}
	return f
}
