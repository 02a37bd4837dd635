package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const rejectedSecretsInstance = "rejected secrets"

// rejectedSecrets reports the programs whose restart has halted with secrets that still apply. The problem is urgent
// even while the old replicas serve, because a crash or a reboot would restart them with those secrets.
func rejectedSecrets(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		app := p.Name.Group
		var names []string
		for _, r := range v.Settings.RejectedSecrets(app, p.Name.Process) {
			names = append(names, r.Name)
		}
		if names == nil {
			continue
		}
		noun, pronoun, command := "secret", "it", "supervisorctl secret set "+app+" "+names[0]
		if len(names) > 1 {
			noun, pronoun, command = "secrets", "them", "supervisorctl secret list "+app
		}
		found = append(found, Problem{
			Severity: Warning,
			Urgent:   true,
			Name:     p.Name.String(),
			App:      app,
			Check:    Replicas,
			Instance: rejectedSecretsInstance,
			Problem: fmt.Sprintf("a restart has halted with the changed %s %s, and the next start will use %s",
				noun, strings.Join(names, ", "), pronoun),
			Hint: "secrets are never rolled back: correct the value or remove the cause, " +
				"then run supervisorctl restart --rolling " + shellword.Quote(p.Name.String()),
			Command: command,
		})
	}
	return found
}

// foldRejectedSecrets adds the rejected secrets of a program to its incident, so that one failure raises one alert.
func foldRejectedSecrets(problems []Problem) []Problem {
	isFolded := map[string]bool{}
	for _, rejected := range problems {
		if rejected.Instance != rejectedSecretsInstance {
			continue
		}
		i := slices.IndexFunc(problems, func(p Problem) bool {
			return p.Name == rejected.Name && p.Instance == incidentPrefix && p.Check != Leak
		})
		if i >= 0 {
			problems[i].Problem += "; " + rejected.Problem
			isFolded[rejected.Name] = true
		}
	}
	return slices.DeleteFunc(problems, func(p Problem) bool {
		return p.Instance == rejectedSecretsInstance && isFolded[p.Name]
	})
}
