package ctl

import (
	"context"
	"errors"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/ctl/remote"
	"github.com/supvisors/supvisors/rpc"
)

var oneNodeFlag = flag{
	long:        "nodes",
	kind:        rpc.String,
	placeholder: "NODE",
	isList:      true,
	description: "run on this node instead of any node that has the program",
}

func validateOneOff(in *invocation) *usageError {
	text := ""
	switch node := in.text("nodes"); {
	case len(in.names) < 2:
		text = "run requires an app and a command, such as: run shop:web -- ls -l. To run a job now, write: start NAME"
	case node == "all" || strings.Contains(node, ","):
		text = "run: --nodes must name one node, because the command runs once"
	default:
		return nil
	}
	return &usageError{status: in.usageStatus, text: text}
}

// runOneOff implements the command run. Its own messages go to stderr, because stdout belongs to the remote command.
func runOneOff(ctx context.Context, c *control, in *invocation) error {
	app, program, _ := strings.Cut(in.names[0], ":")
	cmd := remote.Command{
		Server:  c.endpoint(),
		App:     app,
		Program: program,
		Node:    in.text("nodes"),
		Args:    in.names[1:],
		Stdin:   c.console.Input(),
		Stdout:  c.out,
		Stderr:  c.errOut,
	}
	switch isInShell := len(c.args) == 0; {
	case isInShell && c.console.IsFullTerminal():
		cmd.SharesStdin = true
	case isInShell: // The input holds the shell's next commands.
		cmd.Stdin = strings.NewReader("")
	}
	c.beginChange(ops.Traits{})
	result, err := cmd.Run(ctx)
	switch {
	case errors.Is(err, context.Canceled), isUnauthorized(err) && c.interactive:
		return err
	case isUnauthorized(err):
		c.failOnStderr(runstream.StatusFailed, "run: the server requires a valid login: use -u and -p, or --token-file")
	case err != nil:
		err = c.reportNative(ctx, in.name, plainWording, err)
		c.sawUnknownName = !c.isUnreachable   // The refusal of a stream has no fault code.
		c.exitStatus = runstream.StatusFailed // Any other status could be that of the remote command.
		return err
	case result.Error != "":
		c.sawUnknownName = result.Status == runstream.StatusFailed
		c.failOnStderr(result.Status, "run: %s", result.Error)
	default:
		c.exitStatus = result.Status
	}
	return nil
}
