package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// eventNames lists the event types that the "events" option accepts: those of Supervisor and those that
// Supvisors adds.
var eventNames = []string{
	"EVENT",
	"PROCESS_STATE", "PROCESS_STATE_STOPPED", "PROCESS_STATE_EXITED", "PROCESS_STATE_STARTING",
	"PROCESS_STATE_STOPPING",
	"PROCESS_STATE_BACKOFF", "PROCESS_STATE_FATAL", "PROCESS_STATE_RUNNING", "PROCESS_STATE_UNKNOWN",
	"PROCESS_COMMUNICATION", "PROCESS_COMMUNICATION_STDOUT", "PROCESS_COMMUNICATION_STDERR",
	"PROCESS_LOG", "PROCESS_LOG_STDOUT", "PROCESS_LOG_STDERR",
	"REMOTE_COMMUNICATION",
	"SUPERVISOR_STATE_CHANGE", "SUPERVISOR_STATE_CHANGE_RUNNING", "SUPERVISOR_STATE_CHANGE_STOPPING",
	"TICK", "TICK_5", "TICK_60", "TICK_3600",
	"PROCESS_GROUP", "PROCESS_GROUP_ADDED", "PROCESS_GROUP_REMOVED",
	"PROCESS", "PROCESS_ADDED", "PROCESS_REMOVED", "PROCESS_ENABLED", "PROCESS_DISABLED",
}

// parseEvents parses the event types that a listener subscribes to. The result is sorted and has no duplicates.
func (s *section) parseEvents(text string) ([]string, error) {
	var names []string
	for _, item := range ini.List(text) {
		name := strings.ToUpper(item)
		if !slices.Contains(eventNames, name) {
			return nil, fmt.Errorf("Unknown event type %s in [%s] events", name, s.name)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// StdoutHandler names the result handler of the Python package supervisor-stdout, which prints the listener's
// responses. The daemon has it built in.
const StdoutHandler = "supervisor_stdout:event_handler"

// supervisorBufferSize is Supervisor's default for buffer_size. See Listener.HasLongBuffer.
const supervisorBufferSize = 10

// includesStateChanges reports whether a listener for an event type receives changes of the state of processes.
func includesStateChanges(name string) bool {
	return name == "EVENT" || strings.HasPrefix(name, "PROCESS_STATE")
}

// UpdatedLongBuffer returns the HasLongBuffer that applies to the active listeners l after the files have been read
// again. configured is their group as the files have it now. ok is false if those files say nothing about l, because
// they have other settings, which need an update.
func (l *Listener) UpdatedLongBuffer(configured Group) (isLong, ok bool) {
	if l == nil || !sameListener(l, configured.Listener) {
		return false, false
	}
	return configured.Listener.HasLongBuffer, true
}

// options returns the options that an [eventlistener:x] section has in addition to the program options.
func (g *Listener) options(s *section) []option {
	var ignore bool
	return []option{
		newOption("buffer_size", "100", "how many events can be queued for the listener",
			&g.BufferSize, s.parseBufferSize).defaultingTo("10,000 if events includes changes of process state, otherwise 10"),
		newOption("ignore_result_handler", "false",
			"use the default handler if result_handler is unknown, instead of failing",
			&ignore, ini.Bool),
		newOption("result_handler", defaultHandler,
			"the handler of the listener's responses: the default, or supervisor_stdout:event_handler, "+
				"which prints them",
			&g.ResultHandler, func(handler string) (string, error) {
				return s.parseResultHandler(handler, ignore)
			}),
		newOption("events", "PROCESS_STATE_FATAL", "the event types to subscribe to, separated by commas",
			&g.Events, s.parseEvents).required(),
		{
			name:            "priority",
			value:           listenerPriority,
			text:            "lower numbers start first and stop last, so listeners normally start before all programs",
			kind:            exampleValue,
			fallback:        "-1",
			isReadElsewhere: true,
		},
		{
			name:            "command",
			value:           "/bin/cat",
			text:            "the command line of a program that implements Supervisor's event listener protocol",
			kind:            requiredValue,
			isReadElsewhere: true,
		},
	}
}

func (s *section) parseBufferSize(text string) (int, error) {
	n, err := ini.Int(text)
	if err == nil && n < 1 {
		err = fmt.Errorf("[%s] section sets invalid buffer_size (%d)", s.name, n)
	}
	return n, err
}

// parseResultHandler accepts only the two built-in result handlers, because the daemon cannot run Python code.
// If ignore is true, an unknown handler is replaced with the default and causes only a warning.
func (s *section) parseResultHandler(handler string, ignore bool) (string, error) {
	const known = "only " + defaultHandler + " and " + StdoutHandler + " are built in"
	switch {
	case handler == defaultHandler || handler == StdoutHandler:
		return handler, nil
	case ignore:
		v, _ := s.lookup("result_handler")
		s.warnAt(v.Pos, "result_handler", handler+" is not run: "+known+"; the default handler is used instead")
		return defaultHandler, nil
	}
	return "",
		fmt.Errorf("%s cannot be resolved within [%s]: it is Python code, and %s. "+
			"With ignore_result_handler=true the default handler is used instead", handler, s.name, known)
}
