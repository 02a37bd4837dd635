package config

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// These are the events that can trigger a notification.
const (
	// NotifyFatal means that a process entered the FATAL state.
	NotifyFatal = "fatal"
	// NotifyExited means that a process exited unexpectedly.
	NotifyExited = "exited"
	// NotifyFlapping means that a process keeps being restarted.
	NotifyFlapping = "flapping"
	// NotifyUnhealthy means that a running process fails its alive_check.
	NotifyUnhealthy = "unhealthy"
	// NotifyRecovered means that a process runs again after a notification about its failure.
	NotifyRecovered = "recovered"
	// NotifyNodeLost means that a cluster node became unreachable. The master node sends this notification.
	NotifyNodeLost = "node_lost"
	// NotifyRefused means that a login failed or that an API call was denied.
	NotifyRefused = "refused"

	// NotifyJobFailed means that a run of a scheduled program failed.
	NotifyJobFailed = "job_failed"
	// NotifyConflict means that a process managed by the cluster runs on several nodes at once.
	NotifyConflict = "conflict"
	// NotifyDegraded means that a program has had fewer RUNNING replicas than desired for 30 seconds.
	NotifyDegraded = "degraded"
	// NotifyCertificate means that the certificate of a domain is missing or about to expire.
	NotifyCertificate = "certificate"
	// NotifyProblem means that the "doctor" diagnostics found an error.
	NotifyProblem = "problem"

	// NotifyRolloutFailed means that a configuration set or release was rolled back, or is active while
	// processes fail.
	NotifyRolloutFailed = "rollout_failed"
	// NotifyRolloutDone means that a configuration set or release became active.
	NotifyRolloutDone = "rollout_done"
)

var notifyEvents = []string{NotifyFatal, NotifyExited, NotifyFlapping, NotifyUnhealthy, NotifyRecovered,
	NotifyNodeLost, NotifyRefused, NotifyJobFailed, NotifyConflict, NotifyProblem, NotifyRolloutFailed,
	NotifyRolloutDone, NotifyDegraded, NotifyCertificate}

// failureEvents are the events that always reach a recipient without the option when. NotifyNodeLost is not among them,
// because such a recipient hears only of a loss that lasts.
var failureEvents = []string{NotifyFatal, NotifyFlapping, NotifyUnhealthy, NotifyJobFailed, NotifyConflict,
	NotifyRolloutFailed, NotifyDegraded}

// Notify is a [notify:name] section, which describes a recipient of notifications.
type Notify struct {
	// Name is APP:NAME in an app.
	Name string
	// App is zero unless the section belongs to an app.
	App process.App
	// Groups lists the groups of that app. The recipient gets no notifications about other groups.
	Groups []string
	// Environment and EnvFiles hold the variables that the app gives to Command.
	Environment []process.EnvVar
	EnvFiles    []process.EnvFile
	// Shell is the shell option of the app.
	Shell bool
	// When lists the events that trigger a notification, such as NotifyFatal.
	When []string
	// FollowsProblems is true if the section does not list its events. The recipient then gets each problem when it
	// opens and closes, and When has the events that open a problem however briefly they last.
	FollowsProblems bool
	// Names holds patterns that select processes. Nil selects all processes.
	Names []string
	// Command, if not empty, receives the message on its standard input.
	Command string
	// CommandTemplate is Command with only its environment variables expanded. Unlike Command, it does not depend on
	// the name and the folders of the node.
	CommandTemplate string
	// URL, if not empty, receives the message as a JSON POST request.
	URL secret.URL
	// Gather is the time window in which further events are batched into the same message.
	Gather time.Duration
}

func (n *Notify) options(*section) []option {
	return []option{
		newOption("when", "fatal,node_lost",
			"the events to send: fatal, exited, flapping, unhealthy, recovered, job_failed, "+
				"node_lost, conflict, degraded, certificate, rollout_failed, rollout_done, refused (a failed login "+
				"or a denied call) and problem (any error that doctor finds)",
			&n.When, wordListParser(notifyEvents)).defaultingTo("each problem, when it opens and when it closes"),
		newOption("names", "web:*",
			"name patterns of the processes to send notifications about",
			&n.Names, parseNames).defaultingTo("all processes"),
		newOption("command", `mail -s "%(host_node_name)s" ops@example.com`,
			"a command that receives the message on its standard input; either command or url is required",
			&n.Command, process.ParseCommand).withoutDefault(),
		newOption("url", "https://example.com/hook",
			"a webhook that receives the message as JSON in a POST request",
			&n.URL, parseWebhookURL).withoutDefault(),
		newOption("gather", "10", "seconds during which further events are batched into the same message",
			&n.Gather, process.ParseSeconds),
	}
}

func (l *loader) readNotifySections() (all []Notify) {
	for _, section := range l.sectionsWithPrefix("notify:") {
		s := l.section(section)
		n := Notify{Name: sectionName(section)}
		s.read(n.options(s))
		n.CommandTemplate = s.expandEnvironment("command")
		if s.text("when") == "" {
			n.FollowsProblems, n.When = true, slices.Clone(failureEvents)
		}
		hasCommand, hasURL := n.Command != "", n.URL != ""
		if l.isOffline { // The values may need variables of the nodes.
			hasCommand, hasURL = s.text("command") != "", s.text("url") != ""
		}
		if hasCommand == hasURL {
			s.fail("exactly one of command and url is required in " + section)
		}
		all = append(all, n)
	}
	return all
}

var environmentPlaceholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`%\(ENV_\w+\)s`) })

// expandEnvironment returns the text of an option in which only the environment variables are expanded.
func (s *section) expandEnvironment(key string) string {
	return environmentPlaceholder().ReplaceAllStringFunc(s.text(key), func(placeholder string) string {
		value, _ := s.expand(placeholder, key) // Reading the option reports the error.
		return value
	})
}

// parseWebhookURL parses the URL of a webhook. The error does not quote the URL, because even a mistyped one is
// a secret.
func parseWebhookURL(text string) (secret.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return "", errors.New("the value is not a URL that begins with http:// or https://")
	}
	return secret.URL(text), nil
}
