package doctor

import "strings"

// replaceLegacyCommands replaces the restore that releases up to 0.4 send as the next step for an absent data node.
func replaceLegacyCommands(problems []Problem) {
	for i, p := range problems {
		if strings.HasPrefix(p.Command, "supervisorctl data restore ") {
			problems[i].Command = DataCommand(p.App)
		}
	}
}
