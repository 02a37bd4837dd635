package ctl

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// equivalents lists our commands for the words of kamal, fly, heroku, docker, pm2 and systemctl, and for those of the
// daemon's executable. The client only suggests an equivalent, and never runs it.
var equivalents = []struct {
	// typed holds phrases of one or two words, separated by commas.
	typed string
	// ours is a command of this client, unless it begins with "supvisors".
	ours string
}{
	{typed: "ps,ls,list,jlist,details,containers,list-units,is-active,is-failed", ours: "status"},
	{typed: "app,apps list,apps ls,apps info,domains,certs", ours: "apps"},
	{typed: "describe,inspect,show,info", ours: "why NAME"},
	{typed: "monit,monitor,stats,metrics", ours: "top"},
	{typed: "health,checks,diagnose", ours: "doctor"},
	{typed: "events", ours: "history"},
	{typed: "log,journal,journalctl", ours: "logs NAME"},
	{typed: "flush", ours: "clear NAME"},
	{typed: "exec,ssh,console,shell,sh,bash", ours: "run APP -- COMMAND"},
	{typed: "attach", ours: "fg NAME"},
	{typed: "boot,resume,unpause", ours: "start NAME"},
	{typed: "down,kill,pause,suspend", ours: "stop NAME"},
	{typed: "reload,try-restart,reload-or-restart,apps restart", ours: "restart --rolling NAME"},
	{typed: "daemon-reload", ours: "update"},
	{typed: "launch,create,new,ecosystem,apps create", ours: "init"},
	{typed: "up,push,build,setup,redeploy,publish", ours: "deploy"},
	{typed: "diff", ours: "deploy --plan"},
	{typed: "undo,revert,releases rollback", ours: "rollback APP"},
	{typed: "images,versions", ours: "releases"},
	{typed: "destroy,delete,del,rm,uninstall,app remove,apps destroy,apps delete", ours: "undeploy APP"},
	{typed: "scale count", ours: "scale APP:PROGRAM=COUNT"},
	{typed: "config,env,secrets,secret ls,secret get,secret show", ours: "secret list APP"},
	{typed: "config set,env set,secrets set,secret add,secret create", ours: "secret set APP NAME"},
	{typed: "config unset,env unset,secrets unset,secrets rm,secret unset,secret delete", ours: "secret rm APP NAME"},
	{typed: "env push,secrets import", ours: "secret import APP FILE"},
	{typed: "volume,volumes,data list,data ls", ours: "data"},
	{typed: "backups,snapshot,data backup,data export", ours: "data save APP FILE"},
	{typed: "restore,data import", ours: "data restore APP FILE"},
	{typed: "cluster,node,hosts,server,servers,machine,machines", ours: "nodes"},
	{typed: "auth,signin", ours: "login"},
	{typed: "whoami,use,contexts", ours: "context"},
	{typed: "ui", ours: "dashboard"},
	{typed: "check,validate,lint,configtest,config validate,config check", ours: "supvisors check"},
	{typed: "cluster init,swarm init,server bootstrap", ours: "supvisors cluster init"},
	{typed: "join,cluster join,swarm join", ours: "supvisors join TOKEN"},
	{typed: "import", ours: "supvisors import FILE"},
}

// commandPrefixes are the words that other tools put before a command, as in "app logs" and "ps:scale".
var commandPrefixes = []string{"app", "ps", "auth", "compose", "container", "service", "machine", "supervisorctl"}

// splitForeignLine splits a command line into words. A colon separates words too, as it does for heroku.
func splitForeignLine(line string) []string {
	return strings.Fields(strings.ReplaceAll(line, ":", " "))
}

// lookUpEquivalent returns our command for a phrase of the table equivalents, or "".
func lookUpEquivalent(phrase string) string {
	for _, e := range equivalents {
		if slices.Contains(strings.Split(e.typed, ","), phrase) {
			return e.ours
		}
	}
	return ""
}

// findEquivalent returns our command for the first words of another tool's command line, or "".
func (t commandTable) findEquivalent(words []string) string {
	if len(words) == 0 {
		return ""
	}
	if ours := lookUpEquivalent(strings.Join(words[:min(2, len(words))], " ")); ours != "" {
		return ours
	}
	if len(words) > 1 && slices.Contains(commandPrefixes, words[0]) {
		if ours := t.findEquivalent(words[1:]); ours != "" {
			return ours
		}
		if cmd := t.find(words[1]); cmd != nil {
			return cmd.name
		}
	}
	return lookUpEquivalent(words[0])
}

// equivalentHint returns the hint for a command line of another tool, or "".
func (t commandTable) equivalentHint(line string) string {
	switch ours := t.findEquivalent(splitForeignLine(line)); {
	case ours == "":
		return ""
	case strings.Fields(ours)[0] == "supvisors":
		return "Did you mean " + ours + "? That is a command of the daemon's executable."
	default:
		return "Did you mean " + ours + "?"
	}
}

// suggestEquivalent prints a hint if a command has failed with an argument that belongs to another tool's command of the
// same name.
func (c *control) suggestEquivalent(cmd *command, line string) {
	if words := splitForeignLine(line); c.exitStatus != exitSuccess && len(words) > 1 && !cmdline.IsFlag(words[1]) {
		c.suggest(cmd, c.commands.equivalentHint(line))
	}
}
