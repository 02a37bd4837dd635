package doctor

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// badPages reports the programs whose front page has failed the last step of a command, and has not served since.
func badPages(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		record, stands := v.FindBadPage(p)
		if !stands {
			continue
		}
		found = append(found, Problem{
			Severity: Error,
			Urgent:   true,
			Check:    Page,
			Name:     p.Name.String(),
			App:      p.Name.Group,
			Since:    time.UnixMicro(record.Clock),
			Problem:  "its front page does not serve: " + record.PageProblem().Finding,
			Hint: "remove the cause, such as an outage, a secret or maintenance mode, or else deploy a corrected " +
				"version or roll back; the problem ends when the page serves",
			Command: "supervisorctl logs " + shellword.Quote(p.Name.String()),
		})
	}
	return found
}
