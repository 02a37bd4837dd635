package config

import (
	"errors"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// The occasions for a notification.
const (
	NotifyFatal     = "fatal"     // a process is FATAL
	NotifyExited    = "exited"    // it has ended in a way that was not expected
	NotifyFlapping  = "flapping"  // it is started again and again
	NotifyUnhealthy = "unhealthy" // it runs, and does not answer its alive_check
	NotifyRecovered = "recovered" // it runs again, after something was told of it
	NotifyNodeLost  = "node_lost" // a node of the cluster is gone; the Master tells
	NotifyRefused   = "refused"   // a wrong login, or a call that was not allowed

	NotifyJobFailed = "job_failed" // a run of a program with a schedule has failed
	NotifyConflict  = "conflict"   // a managed process runs on several nodes
	NotifyProblem   = "problem"    // doctor reports an error of any kind

	NotifyRolloutFailed = "rollout_failed" // a set or a release is withdrawn, or is in use while processes fail
	NotifyRolloutDone   = "rollout_done"   // a set or a release is in use
)

var notifyOccasions = []string{NotifyFatal, NotifyExited, NotifyFlapping, NotifyUnhealthy, NotifyRecovered,
	NotifyNodeLost, NotifyRefused, NotifyJobFailed, NotifyConflict, NotifyProblem, NotifyRolloutFailed,
	NotifyRolloutDone}

// Notify is a recipient of notifications: a section [notify:name].
type Notify struct {
	Name    string
	When    []string      // occasions
	Names   []string      // patterns of processes, nil for all
	Command string        // gets the text on its stdin; "" for none
	URL     secret.URL    // gets it as JSON by POST; "" for none
	Gather  time.Duration // in which further occasions come into the same message
}

func (n *Notify) options(*section) []option {
	return []option{
		row("when", "fatal,flapping,unhealthy,node_lost,job_failed,conflict,rollout_failed",
			"the events; also exited, recovered, rollout_done, refused (a wrong login) and problem (any error of doctor)",
			&n.When, oneOrMore(notifyOccasions)),
		row("names", "web:*", "e.g. patterns of processes; without it, all processes count", &n.Names, parseNames),
		row("command", `mail -s "%(host_node_name)s" ops@example.com`,
			"e.g. a command that gets the text on its standard input. Either command or url is needed",
			&n.Command, process.ParseCommand),
		row("url", "https://example.com/hook", "e.g. an address that gets the text as JSON, by POST", &n.URL, httpURL),
		row("gather", "10", "seconds for which further occasions are collected into one message", &n.Gather,
			process.ParseSeconds),
	}
}

func (l *loader) notify() (all []Notify) {
	for _, section := range l.named("notify:") {
		s := l.section(section)
		n := Notify{Name: sectionName(section)}
		s.read(n.options(s))
		if (n.Command == "") == (n.URL == "") {
			s.fail("one of command and url is needed in " + section)
		}
		all = append(all, n)
	}
	return all
}

// httpURL parses the address of a webhook. The error does not quote it, because a mistyped address is still a secret.
func httpURL(text string) (secret.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return "", errors.New("the value is no address that begins with http:// or https://")
	}
	return secret.URL(text), nil
}
