package clustertest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// setupCommands holds the script commands that configure the cluster before it starts.
var setupCommands = map[string]func(s *scriptRunner, args []string, body string) error{
	"nodes": func(s *scriptRunner, args []string, _ string) error {
		s.cfg.Nodes = args
		return nil
	},
	"machine": func(s *scriptRunner, args []string, _ string) error {
		for _, nick := range args[1:] {
			s.cfg.Machines[nick] = args[0]
		}
		return nil
	},
	"stereotype": func(s *scriptRunner, args []string, _ string) error {
		for _, nick := range args[1:] {
			s.cfg.Stereotypes[nick] = append(s.cfg.Stereotypes[nick], args[0])
		}
		return nil
	},
	"option":  (*scriptRunner).parseOption,
	"program": (*scriptRunner).parseProgram,
	"rules": func(s *scriptRunner, _ []string, body string) error {
		set, problems := rules.Parse("rules.xml", []byte("<root>\n"+body+"\n</root>"))
		if len(problems) > 0 {
			return fmt.Errorf("%v", problems)
		}
		s.cfg.Core.Rules = set
		return nil
	},
}

// actionCommands holds the script commands that act on the running cluster. The command "show" is handled
// separately.
var actionCommands = map[string]func(w *World, args []string) error{
	"run": func(w *World, args []string) error {
		d, err := time.ParseDuration(args[0])
		w.Run(d)
		return err
	},
	"start":  eachNode((*Node).Start),
	"up":     bringUp,
	"kill":   eachNode((*Node).Kill),
	"freeze": eachNode((*Node).Freeze),
	"thaw":   eachNode((*Node).Thaw),
	"deaf": func(w *World, args []string) error {
		w.Node(args[0]).BlockStream(w.Node(args[1]), true)
		return nil
	},
	"sever": func(w *World, args []string) error {
		for _, nick := range args[1:] {
			w.Node(nick).BreakStream(w.Node(args[0]))
		}
		return nil
	},
	"list": func(w *World, args []string) error {
		w.Node(args[0]).SetNodeList(args[1:])
		return nil
	},
	"take": func(w *World, args []string) error {
		for s := cluster.Serving; s <= cluster.Gone; s++ {
			if s.String() == args[1] {
				w.Node(args[0]).SetAvailability(s)
				return nil
			}
		}
		return fmt.Errorf("unknown availability %q", args[1])
	},
	"revoke": func(w *World, args []string) error {
		w.Revoke(args)
		return nil
	},
	"partition": func(w *World, args []string) error {
		var sides [][]string
		for _, side := range strings.Split(strings.Join(args, " "), "|") {
			sides = append(sides, strings.Fields(side))
		}
		w.Partition(sides...)
		return nil
	},
	"heal": func(w *World, _ []string) error {
		w.Heal()
		return nil
	},
	"clock": func(w *World, args []string) error {
		d, err := time.ParseDuration(args[1])
		w.Node(args[0]).JumpClock(d)
		return err
	},
	"crash": func(w *World, args []string) error {
		w.Node(args[0]).Crash(args[1])
		return nil
	},
	"local": func(w *World, args []string) error {
		if args[1] == "start" {
			w.Node(args[0]).StartLocal(args[2])
		} else {
			w.Node(args[0]).StopLocal(args[2])
		}
		return nil
	},
	"ask": func(w *World, args []string) error {
		r, err := parseRequest(args[1:])
		if err == nil {
			w.Node(args[0]).SendRequest(r)
		}
		return err
	},
	"show": nil,
}

// bringUp starts nodes and waits until they are in the state OPERATION. It discards their log output.
func bringUp(w *World, args []string) error {
	if err := eachNode((*Node).Start)(w, args); err != nil {
		return err
	}
	ready := func(nick string) bool { return w.Node(nick).modes.State == cluster.Operation }
	for range 120 {
		w.Run(500 * time.Millisecond)
		if !slices.ContainsFunc(args, func(nick string) bool { return !ready(nick) }) {
			w.Lines()
			return nil
		}
	}
	return fmt.Errorf("not in OPERATION after a minute")
}

func eachNode(f func(*Node)) func(*World, []string) error {
	return func(w *World, args []string) error {
		for _, nick := range args {
			f(w.Node(nick))
		}
		return nil
	}
}

// parseProgram parses the script command "program", whose arguments are "group:name key=value …".
func (s *scriptRunner) parseProgram(args []string, _ string) error {
	group, name, ok := strings.Cut(args[0], ":")
	p := Program{Group: group, Name: cmp.Or(name, group)}
	count := 0
	var err error
	for _, arg := range args[1:] {
		key, value, _ := strings.Cut(arg, "=")
		switch key {
		case "on":
			p.On = strings.Split(value, ",")
		case "startsecs":
			p.StartSecs, err = strconv.Atoi(value)
		case "exits":
			p.ExitsAfter, err = time.ParseDuration(value)
		case "code":
			p.ExitCode, err = strconv.Atoi(value)
		case "every":
			p.Every, err = time.ParseDuration(value)
		case "fails":
			p.FailStart = true
		case "takes":
			p.StopDuration, err = time.ParseDuration(value)
		case "count":
			count, err = strconv.Atoi(value)
		default:
			err = fmt.Errorf("unknown key %q", key)
		}
		if err != nil {
			return err
		}
	}
	if count == 0 || !ok {
		s.cfg.Programs = append(s.cfg.Programs, p)
	}
	for i := range count {
		q := p
		q.ProgramName, q.Index, q.Name = name, i, fmt.Sprintf("%s_%02d", name, i)
		s.cfg.Programs = append(s.cfg.Programs, q)
	}
	return nil
}

// parseOption parses the script command "option", whose arguments are "[node] name value". The names are those
// of [rpcinterface:supvisors]. The first option for a particular node gives that node its own copy of the
// common options.
func (s *scriptRunner) parseOption(args []string, _ string) error {
	cfg := &s.cfg.Core
	if nick := args[0]; slices.Contains(s.cfg.Nodes, nick) {
		args = args[1:]
		cfg = s.cfg.Overrides[nick]
		if cfg == nil {
			cfg = new(s.cfg.Core)
			s.cfg.Overrides[nick] = cfg
		}
	}
	if len(args) != 2 {
		return fmt.Errorf("a name and a value are wanted")
	}
	set, ok := options[args[0]]
	if !ok {
		return fmt.Errorf("unknown option %q", args[0])
	}
	return set(cfg, args[1])
}

var options = map[string]func(cfg *cluster.Config, value string) error{
	"synchro_options": func(cfg *cluster.Config, value string) error {
		cfg.Sync = cluster.SyncOptions{}
		for _, name := range strings.Split(value, ",") {
			o, err := rules.ParseSyncOption(name)
			if err != nil {
				return err
			}
			cfg.Sync[o] = true
		}
		return nil
	},
	"synchro_timeout": func(cfg *cluster.Config, value string) (err error) {
		cfg.SyncTimeout, err = time.ParseDuration(value + "s")
		return err
	},
	"core_identifiers": func(cfg *cluster.Config, value string) error {
		cfg.Core = strings.Split(value, ",")
		return nil
	},
	"auto_fence": func(cfg *cluster.Config, value string) (err error) {
		cfg.AutoFence, err = strconv.ParseBool(value)
		return err
	},
	"discovery_mode": func(cfg *cluster.Config, value string) (err error) {
		cfg.Discovery, err = strconv.ParseBool(value)
		return err
	},
	"strict_consistency": func(cfg *cluster.Config, value string) (err error) {
		cfg.Strict, err = strconv.ParseBool(value)
		return err
	},
	"supvisors_failure_strategy": func(cfg *cluster.Config, value string) (err error) {
		cfg.Failure, err = rules.ParseFailureStrategy(value)
		return err
	},
	"starting_strategy": func(cfg *cluster.Config, value string) (err error) {
		cfg.Starting, err = rules.ParseStartingStrategy(value)
		return err
	},
	"conciliation_strategy": func(cfg *cluster.Config, value string) (err error) {
		cfg.Conciliation, err = rules.ParseConciliationStrategy(value)
		return err
	},
	"wait_exit_limit": func(cfg *cluster.Config, value string) (err error) {
		cfg.WaitExitLimit, err = time.ParseDuration(value + "s")
		return err
	},
}

// parseRequest parses a client request that is written as an XML-RPC method name and its arguments. A final
// "wait" makes the request wait for its job to finish.
func parseRequest(args []string) (cluster.Request, error) {
	wait := args[len(args)-1] == "wait"
	if wait {
		args = args[:len(args)-1]
	}
	var strategy rules.StartingStrategy
	if len(args) > 1 {
		if s, err := rules.ParseStartingStrategy(args[1]); err == nil {
			strategy = s
			args = slices.Delete(slices.Clone(args), 1, 2)
		}
	}
	what := strings.Join(args[1:], " ")
	switch args[0] {
	case "start_application":
		return cluster.StartApplication{Strategy: strategy, Name: what, Wait: wait}, nil
	case "stop_application":
		return cluster.StopApplication{Name: what, Wait: wait}, nil
	case "restart_application":
		return cluster.RestartApplication{Strategy: strategy, Name: what, Wait: wait}, nil
	case "start_process":
		return cluster.StartProcesses{Strategy: strategy, Namespec: what, Wait: wait}, nil
	case "stop_process":
		return cluster.StopProcesses{Namespec: what, Wait: wait}, nil
	case "restart_process":
		return cluster.RestartProcesses{Strategy: strategy, Namespec: what, Wait: wait}, nil
	case "start_any_process":
		re, err := regexp.Compile(what)
		if err != nil {
			return nil, err
		}
		return cluster.StartAny{Strategy: strategy, Regex: what, Match: re.MatchString, Wait: wait}, nil
	case "test_start_application":
		return cluster.TestStartApplication{Strategy: strategy, Name: what}, nil
	case "test_start_process":
		return cluster.TestStartProcess{Strategy: strategy, Namespec: what}, nil
	case "restart_sequence":
		return cluster.RestartSequence{Wait: wait}, nil
	case "end_sync":
		return cluster.EndSync{Master: what}, nil
	case "restart":
		return cluster.Restart{}, nil
	case "shutdown":
		return cluster.Shutdown{}, nil
	case "conciliate":
		s, err := rules.ParseConciliationStrategy(what)
		return cluster.Conciliate{Strategy: s}, err
	}
	return nil, fmt.Errorf("unknown request %q", args[0])
}
