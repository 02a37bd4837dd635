package pm2

import (
	"os/user"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// sessionVariables lists the variables that describe the login session from which a user ran PM2.
const sessionVariables = "_ SSH_* XDG_SESSION_* SUDO_* TERM TMUX* SHLVL PWD OLDPWD LS_COLORS"

// setUser sets the user that the app names, or else the user who calls PM2. A dump records that user.
func (a app) setUser() {
	named := a.Last("uid", "user")
	if named.Or("") == "" && a.isDump {
		named = a.Last("username")
	}
	if named.Or("") == "" {
		a.t.RunAsOwner(a.p, a.owner)
		return
	}
	a.p.Copy("user", named)
	if account, group := draft.LookupUser(named.Value), a.Last("gid"); account != nil && group.Or("") == account.Gid {
		group.Keep("the primary group of the user")
	}
}

// namedAccount returns the account that the app names, or nil if it names none that exists.
func (a app) namedAccount() *user.User {
	if named := a.Last("uid", "user"); named.Or("") != "" {
		return draft.LookupUser(named.Value)
	}
	return nil
}

// setEnvironment sets the variables in the order in which PM2 lets them override each other.
func (a app) setEnvironment(firstInstance int, command string) {
	env := a.Last("env")
	if env.Or(draft.Nested) == draft.Nested {
		env.Keep("environment")
	}
	account := a.namedAccount()
	switch {
	// In a dump, the "env" key already contains the login variables.
	case a.isDump:
	case a.Last("uid", "user").Or("") != "": // Only root can name a user, and PM2 changes only HOME for that user.
		a.p.SetEnv("LOGNAME", "root", nil)
		a.p.SetEnv("USER", "root", nil)
	default:
		a.p.SetLogin(a.owner.Account)
	}
	a.p.SetEnv("PWD", a.directory, nil)
	a.p.SetEnv("name", a.p.Name, nil)
	for _, v := range env.Items() {
		switch {
		case a.isDump && (v.Value == draft.Nested || isTransient(v.Name)):
		case v.Value == draft.Nested:
			env.LeaveOut("%s is not a string. Add it to environment as a string", v.Name)
		default:
			a.p.SetEnv(v.Name, v.Value, env)
		}
	}
	a.setInstanceVariables(firstInstance)
	port := a.Last("port")
	port.Keep("environment")
	if a.isDump {
		return
	}
	if port != nil {
		a.p.SetEnv("PORT", port.Value, port)
	}
	if account != nil {
		a.p.SetEnv("HOME", account.HomeDir, nil)
	}
	if strings.Contains(command, "python") && !strings.Contains(findScript(a.Settings).Value, " ") {
		a.p.SetEnv("PYTHONUNBUFFERED", "1", nil)
	}
	a.p.KeepCommandInPath(command)
}

// isTransient reports whether a variable in a dump only describes PM2 or the session that has called it.
func isTransient(name string) bool {
	return draft.Among(name, stateKeys+" "+sessionVariables) && !strings.HasPrefix(name, "PM2_SERVE_")
}

func (a app) setInstanceVariables(first int) {
	name := a.Last("instance_var")
	counter := a.Last("increment_var")
	if a.p.Has("numprocs") {
		a.p.SetEnv(instanceVariable(a.Settings), draft.ProcessNumber, name)
		counter.LeaveOut("the option environment cannot increment a variable for each instance. End the value with " +
			"%%(process_num)d")
		return
	}
	a.p.SetEnv(instanceVariable(a.Settings), strconv.Itoa(first), name)
	counter.Keep("there is one instance")
	if _, isSet := a.p.Getenv(counter.Or("")); counter.Or("") != "" && !isSet {
		a.p.SetEnv(counter.Value, "0", counter)
	}
}
