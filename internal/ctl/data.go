package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"text/tabwriter"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// findDataVerb returns a subcommand of data with its full name, such as "data save", or nil.
func findDataVerb(word string) *command {
	from, to := oneNodeFlag, oneNodeFlag
	from.description = "save the data of this node, if the app runs on several"
	to.description = "put the data on this node"
	state := flag{
		long: "from", kind: rpc.String, placeholder: "NAME",
		description: "use a snapshot, copy or set-aside data that data APP lists",
	}
	verb := commandTable{{commands: []command{
		{
			name:            "save",
			completes:       argFile,
			summary:         "write a consistent archive of an app's data while the app serves",
			example:         "shop shop.tar.gz",
			flags:           []flag{from, state},
			minArgs:         2,
			argCountMessage: "takes an app and a file, or - for standard output",
			run:             saveData,
		},
		{
			name:            "move",
			completes:       argNode,
			summary:         "move an app with its data to another node",
			example:         "shop host2",
			flags:           []flag{outputFlag},
			minArgs:         2,
			argCountMessage: "takes an app and a node",
			run:             moveData,
		},
		{
			name:      "restore",
			completes: argFile,
			summary:   "replace an app's data with an archive, or with the copy on another node",
			example:   "shop shop.tar.gz",
			flags: []flag{
				to, state,
				{long: "force", kind: rpc.Boolean,
					description: "accept the archive of another app, or one with an unknown state directory"},
				{long: "older", kind: rpc.Boolean, description: "use the older copy instead of the newest"},
				{long: "empty", kind: rpc.Boolean, description: "start the app without any data"},
				yesFlag, outputFlag,
			},
			minArgs:         1,
			maxArgs:         2,
			argCountMessage: "takes an app, and optionally a file or - for standard input",
			run:             restoreData,
		},
	}}}.find(word)
	if verb != nil {
		verb.name = "data " + verb.name
		verb.wording = plainWording
		verb.validate = func(in *invocation) *usageError { return validateDataVerb(in, word) }
		verb.beginsWithApp = true
		verb.folderApp = folderAppSuggested
	}
	return verb
}

func validateDataVerb(in *invocation, verb string) *usageError {
	text := ""
	switch node := in.text("nodes"); {
	case slices.Contains(in.names, ""), in.flagValues["from"] == "":
		text = "an argument is empty"
	case node == "all" || strings.Contains(node, ","):
		text = "--nodes must name one node"
	case in.isSet("older") && in.isSet("empty"), len(in.names) > 1 && (in.isSet("older") || in.isSet("empty")):
		text = "give only one of a file, --older and --empty"
	case in.text("from") != "" && verb == "save" && node != "":
		text = "give only one of --from and --nodes"
	case in.text("from") != "" && verb == "restore" && (len(in.names) > 1 || in.isSet("older") || in.isSet("empty")):
		text = "give only one of a file, --from, --older and --empty"
	case in.isSet("force") && len(in.names) < 2:
		text = "--force applies only to a file"
	default:
		return nil
	}
	return &usageError{status: exitInvalidArgs, text: in.name + ": " + text}
}

func appOption(app string) rpc.Map { return rpc.Map{{Name: "app", Value: app}} }

func listData(ctx context.Context, c *control, in *invocation) error {
	list, raw, err := fetchRaw[[]ops.Data](ctx, c, "ops.data", appOption(cmp.Or(in.names...)))
	if err != nil {
		return err
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	if len(list) == 0 {
		finding := "There is no data."
		if len(in.names) == 0 { // The daemon leaves out the apps of which the user may access only some programs.
			finding = "No app to which you have full access has data."
		}
		c.notef("%s An app keeps data in the paths of its option shared, and in state_directory.", finding)
	}
	for _, data := range list {
		summary := data.Summary()
		if _, isTerminal := c.terminalPage(); isTerminal {
			summary = data.SummaryWithAbsence()
		}
		c.printf("%s", console.Sanitize(data.App+": "+summary))
		c.printDataWarnings(data.Warnings)
	}
	if len(list) == 0 {
		return nil
	}
	return c.printDataStates(list[0].States)
}

func (c *control) printDataStates(states []ops.DataState) error {
	table := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	for _, s := range states {
		size := "size unknown"
		if s.Size >= 0 {
			size = ops.FormatSize(float64(s.Size))
		}
		fmt.Fprintf(table, "  %s\t%s\t%s old\t%s\t%s\n", console.Sanitize(s.Name), console.Sanitize(s.Node),
			ops.FormatDataAge(s.Age), size, console.Sanitize(s.Reason))
	}
	return table.Flush()
}

func (c *control) printDataWarnings(warnings []string) {
	for _, warning := range warnings {
		c.notef("warning: %s", console.Sanitize(warning))
	}
}

// dataRoute returns the path and the query of a request about an app's data. node may be "".
func dataRoute(app, verb, node string) string {
	return ops.DataPath + url.PathEscape(app) + "/" + verb + "?node=" + url.QueryEscape(node)
}

func moveData(ctx context.Context, c *control, in *invocation) error {
	c.beginChange(ops.Traits{})
	events, err := c.endpoint().Fetch(ctx, http.MethodPost, dataRoute(in.names[0], "move", in.names[1]), nil)
	if err != nil {
		return c.failDataRequest(err)
	}
	defer events.Close()
	return c.showDataChange(ctx, events, "the data is on")
}

func restoreData(ctx context.Context, c *control, in *invocation) error {
	app, source := in.names[0], ops.FromNewestCopy
	archive := io.Reader(c.console.Input())
	switch {
	case in.text("from") != "":
		source = ops.FromState
	case in.isSet("older"):
		source = ops.FromOlderCopy
	case in.isSet("empty"):
		source = ops.FromNothing
	case len(in.names) == 1:
	case in.names[1] != "-":
		file, err := os.Open(in.names[1])
		if err != nil {
			return err
		}
		defer file.Close()
		source, archive = ops.FromArchive, file
	case c.interactive || c.console.InputIsTerminal():
		return errors.New("- reads the standard input: pipe an archive into supervisorctl data restore")
	default:
		source = ops.FromArchive
	}
	c.beginChange(ops.Traits{})
	if confirmed, err := c.confirmRestore(ctx, in, source); err != nil || !confirmed {
		return err
	}
	var events io.ReadCloser
	var err error
	switch route := dataRoute(app, "restore", in.text("nodes")); source {
	case ops.FromArchive:
		if in.isSet("force") {
			route += "&force=true"
		}
		progress := client.NewProgressReader(archive, in.names[1], c.errOut)
		events, err = c.endpoint().Put(ctx, route, nil, progress)
		progress.Finish()
	case ops.FromState:
		events, err = c.endpoint().Fetch(ctx, http.MethodPost, route+"&from="+url.QueryEscape(in.text("from")), nil)
	default:
		events, err = c.endpoint().Fetch(ctx, http.MethodPost, route+"&source="+source, nil)
	}
	if err != nil {
		return c.failDataRequest(err)
	}
	defer events.Close()
	return c.showDataChange(ctx, events, "restored on")
}

// confirmRestore says what a restore would cost, even with --yes, and asks whether to continue.
func (c *control) confirmRestore(ctx context.Context, in *invocation, source string) (bool, error) {
	app := in.names[0]
	list, err := fetch[[]ops.Data](ctx, c, "ops.data", appOption(app))
	if isFault(err, rpc.Forbidden) { // The fault may name the role for ops.data, which is too low for a restore.
		return false, rpc.NewFault(rpc.Forbidden,
			"data restore requires a login with the role admin, and access to all programs and nodes of "+app)
	}
	if err != nil {
		return false, err
	}
	var data ops.Data
	if len(list) > 0 {
		data = list[0]
	}
	replacement := "no data"
	switch i := slices.Index([]string{ops.FromNewestCopy, ops.FromOlderCopy}, source); {
	case source == ops.FromArchive:
		replacement = in.names[1]
	case source == ops.FromNothing:
	case source == ops.FromState:
		at := slices.IndexFunc(data.States, func(s ops.DataState) bool { return s.Name == in.text("from") })
		if at < 0 {
			return false, ops.NewUnknownStateError(app, in.text("from"))
		}
		s := data.States[at]
		replacement = console.Sanitize(s.Name)
		c.notef("%s: using %s, %s old (%s)", app, replacement, ops.FormatDataAge(s.Age), console.Sanitize(s.Reason))
	case len(data.Copies) == 0:
		return false, fmt.Errorf("no running node has a copy of the data of %s: "+
			"name an archive from data save, or use --empty to start without data", app)
	case i >= len(data.Copies):
		return false, fmt.Errorf("%s has only one copy: omit --older", app)
	default:
		replacement = "that copy"
		c.notef("%s: using the %s", app, console.Sanitize(data.Copies[i].String()))
	}
	if data.Absence != "" {
		c.notef("warning: %s %s. If you can bring it back instead, %s keeps all its writes",
			console.Sanitize(data.Node), console.Sanitize(data.Absence), app)
	} else if data.State == ops.DataLost && data.Size < 0 { // A node that reports a size is not cut off.
		c.notef("warning: %s is lost. If it is merely cut off, it keeps serving %s, "+
			"and those writes are set aside when it returns", console.Sanitize(data.Node), app)
	}
	question := "This stops " + app + ", sets its data aside, and starts it with " + replacement + ".\nRestore y/N? "
	return c.requireConfirmation(ctx, in, question)
}

const unknownDataResult = "data: the result is unknown, because the connection to the node has ended. " +
	"Check with data and history before you repeat the command"

// failDataRequest handles the error of a move or a restore that got no response. The node may have acted all the same.
func (c *control) failDataRequest(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) {
		c.failOnStderr(exitStatusUnknown, unknownDataResult)
		return nil
	}
	return routeError(err)
}

// showDataChange follows the events of a move or a restore, and prints the result. outcome precedes the node's name.
func (c *control) showDataChange(ctx context.Context, events io.Reader, outcome string) error {
	last, err := c.awaitLastDataEvent(events)
	switch {
	case err != nil:
		c.failOnStderr(exitStatusUnknown, unknownDataResult)
		return ctx.Err()
	case last.Result == nil:
		return &rpc.Fault{Code: last.Code, Text: last.Message}
	case c.printsJSON:
		return c.printJSON(last.Result)
	}
	c.printf("%s", console.Sanitize(last.Result.App+": "+outcome+" "+last.Result.Node))
	for _, note := range last.Result.Notes {
		c.printf("%s", console.Sanitize(note))
	}
	c.printDataWarnings(last.Result.Warnings)
	return nil
}

func (c *control) awaitLastDataEvent(events io.Reader) (ops.DataEvent, error) {
	status := newDataStatus(c.errOut)
	defer status.hide()
	for decoder := json.NewDecoder(events); ; {
		var event ops.DataEvent
		if err := decoder.Decode(&event); err != nil || event.Result != nil || event.Code != 0 {
			return event, err
		}
		status.latest.Store(event.Progress)
	}
}

// A dataStatus shows the latest progress on a terminal until hide is called.
type dataStatus struct {
	latest atomic.Pointer[ops.DataProgress]
	hide   func()
}

func newDataStatus(out io.Writer) *dataStatus {
	s := &dataStatus{}
	s.hide = console.ScreenOf(out).ShowStatus(func(_, _ int) []string {
		p := s.latest.Load()
		if p == nil {
			return nil
		}
		line := console.Sanitize(p.Step)
		if p.Done > 0 {
			line += ": " + client.FormatMegabytes(p.Done)
		}
		if p.Done > 0 && p.Total > 0 {
			line += " of " + client.FormatMegabytes(p.Total)
		}
		return []string{line}
	})
	return s
}
