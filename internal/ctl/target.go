package ctl

import (
	"fmt"
	"net/url"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
)

// loginVariable is the environment variable that holds a login string.
const loginVariable = "SUPVISORS_LOGIN"

// target says whether commands go to a context or to the daemon of a configuration file. The zero value means the
// daemon in options.serverURL.
type target struct {
	// label names the target in messages.
	label string
	// context is the name of the saved context in use, or "".
	context string
	// cluster is nil unless the target is a context or SUPVISORS_LOGIN.
	cluster *client.Cluster
	// err says why the chosen context is unusable. Only commands that need a daemon report it.
	err error
	// isAmbiguous is true if both a context and a file exist. A command that acts then prints the label.
	isAmbiguous bool
	// isDefault is true unless the user has named the target. The context of an app file then takes precedence.
	isDefault bool
	// skippedFile is the configuration file in the current folder that the client skipped in favour of the current
	// context, or "". The user may have meant the daemon of that file; see refuseAmbiguousCommand.
	skippedFile string
	// skippedContext names the current context if the client uses a file in the current folder instead, or is "".
	skippedContext string
	// searchedFile is the configuration file that the client reads if it uses no context, or "".
	searchedFile string
	// flags holds the global flags by their long names. It is nil with -s and -c.
	flags map[string]string
}

// cluster returns the connection to the nodes of the context, or nil if the client uses no context.
func (o *options) cluster() *client.Cluster { return o.target.cluster }

// loadTargetOptions decides which daemon the client talks to, and returns the options for it. given has the global
// flags by their long names, and words has the command.
func loadTargetOptions(program string, given map[string]string, words []string) (options, error) {
	path, hasPath := given["configuration"]
	if !hasPath {
		path = findConfiguration(program)
	}
	_, hasURL := given["serverurl"]
	name, hasName := given["context"]
	text, hasVariable := os.LookupEnv(loginVariable)
	if hasPath || hasURL {
		o, err := loadOptions(path)
		if hasName {
			o.warnings = append(o.warnings, "--context has no effect, because -s or -c names the daemon")
		}
		return o, err
	}
	o, err := loadOptions("")
	if err != nil || needsNoTarget(words) && !hasName {
		return o, err // An unreadable file of the system must not prevent a login.
	}
	current, currentErr := currentContext()
	switch {
	case hasName:
		o.useContext(name, given)
	case hasVariable:
		o.useLoginVariable(text, given)
	case current == "" && currentErr == nil:
		o, err = loadOptions(path)
		o.target.isDefault = true
		o.target.flags = given
		return o, err
	default:
		winner, loser := chooseProjectConfiguration(given["cacert"])
		switch {
		case winner != "":
			path = winner
			o, err = loadOptions(path)
			o.target.label = "the daemon of ./" + path + ", not the context " + current
			o.target.skippedContext = current
		case currentErr != nil:
			o.target.err = currentErr
		default:
			o.useContext(current, given)
			o.target.skippedFile = loser
		}
	}
	o.target.isAmbiguous = path != ""
	o.target.searchedFile = path
	o.target.isDefault = !hasName && !hasVariable
	o.target.flags = given
	return o, err
}

// needsNoTarget reports whether a command line works on the saved contexts or on local files, instead of a daemon.
func needsNoTarget(words []string) bool {
	return len(words) > 0 && slices.Contains([]string{"login", "logout", "context", "init"}, words[0])
}

func currentContext() (string, error) {
	store, err := contexts.UserStore()
	if err != nil {
		return "", nil // A user without a home folder has never logged in.
	}
	return store.Current()
}

func (o *options) useContext(name string, given map[string]string) {
	var saved contexts.Context
	store, err := contexts.UserStore()
	if err == nil {
		saved, err = store.Load(name)
	}
	if err != nil {
		o.target.err = err
		return
	}
	o.useCluster("context "+name, given, client.ClusterConfig{
		Context: saved,
		// If the folder is read-only, the next command learns the same again.
		OnChange: func(learned contexts.Context) { _ = store.Update(name, learned) },
	})
	o.target.context = name
}

func (o *options) useLoginVariable(text string, given map[string]string) {
	parsed, err := parseLogin(text)
	if err != nil {
		o.target.err = fmt.Errorf("%s: %w", loginVariable, err)
		return
	}
	o.useCluster("the cluster of "+loginVariable, given, client.ClusterConfig{Context: parsed})
}

// useCluster makes a cluster the target. The token stays inside the client.Cluster, so that it cannot reach a server
// that the user opens later.
func (o *options) useCluster(label string, given map[string]string, cluster client.ClusterConfig) {
	for _, name := range []string{"username", "password", "token-file"} {
		if _, ok := given[name]; ok {
			o.target.err = fmt.Errorf("%s has its own token: omit --%s, or name a daemon with -s or -c", label, name)
			return
		}
	}
	if _, ok := os.LookupEnv(tokenVariable); ok {
		o.warnings = append(o.warnings, tokenVariable+" has no effect, because "+label+" has its own token")
	}
	cluster.Username, cluster.Password = config.TokenUser, cluster.Context.Login.Token
	cluster.CACerts = given["cacert"]
	if warning := unusedAuthorityWarning(cluster.Context); warning != "" && cluster.CACerts != "" {
		o.warnings = append(o.warnings, warning)
	}
	o.target = target{label: label, cluster: client.NewCluster(cluster)}
	o.serverURL = label
}

// unusedAuthorityWarning explains why --cacert does not apply to a login. It returns "" if the flag applies.
func unusedAuthorityWarning(saved contexts.Context) string {
	switch trust := saved.Login.Trust; {
	case slices.ContainsFunc(saved.Addresses, client.IsHTTPS):
		return ""
	case trust.Authority != "":
		return "--cacert has no effect, because the login trusts only the cluster's own authority"
	case trust.PlainHTTP:
		return "--cacert has no effect, because the nodes of the login have no TLS"
	}
	return ""
}

// warnOfUnusedFlags warns of the global flags that login, logout, context and init do not use.
func (o *options) warnOfUnusedFlags(command string, given map[string]string) {
	unused := []string{"serverurl", "username", "password", "token-file"}
	if command != "login" {
		unused = append(unused, "cacert")
	}
	if command != "logout" {
		unused = append(unused, "context")
	}
	for _, name := range unused {
		if _, ok := given[name]; ok {
			o.warnings = append(o.warnings, fmt.Sprintf("--%s has no effect on %s; see %[2]s --help", name, command))
		}
	}
}

// redactedServer returns the name of the target for a message, without any password that its URL has.
func (o *options) redactedServer() string {
	if address, err := url.Parse(o.serverURL); err == nil && address.User != nil {
		return address.Redacted()
	}
	return o.serverURL
}

// beginChange is called before each request that changes something, with the traits of its method if it has one. It
// records the request, and names the target on standard error if the user could mistake it.
func (c *control) beginChange(traits ops.Traits) {
	c.changes.recordChange(traits)
	if c.announce != nil {
		c.announce()
	}
}
