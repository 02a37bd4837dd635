package appdata

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/rpc"
)

// An operation is what a request asks of the keeper of an app. Its handler explains it.
type operation string

const (
	opStatus      operation = "status"
	opMeasure     operation = "measure"
	opSave        operation = "save"
	opConfirmSave operation = "confirm-save"
	opExportCopy  operation = "export-copy"
	opRestore     operation = "restore"
	opClaim       operation = "claim"
	opMove        operation = "move"
	opReceiveMove operation = "receive-move"
	opReceiveCopy operation = "receive-copy"
	opConfirm     operation = "confirm"
	opYield       operation = "yield"
	opAbandon     operation = "abandon"
	opFindLeft    operation = "find-left"
	opNoteFiles   operation = "note-files"
	opAdvise      operation = "advise"
	opListStates  operation = "list-states"
	opExportState operation = "export-state"
)

// A request is the first message of a call.
type request struct {
	Op  operation `json:"op"`
	App string    `json:"app"`
	// Node is the other node of a move or a copy.
	Node  string       `json:"node,omitempty"`
	Claim sticky.Claim `json:"claim,omitzero"`
	// Counter is the counter of the data before a copy.
	Counter sticky.Counter `json:"counter,omitzero"`
	// Source has the same meaning as ops.DataRestore.Source. Copy is the number of a copy.
	Source string `json:"source,omitempty"`
	Copy   int    `json:"copy,omitempty"`
	// Links has the result of Rollouts.FindUnlistedLinks on the source of a move.
	Links []string `json:"links,omitempty"`
	// State is the name of a kept state. IsForced is the flag --force of a restore or a drain.
	State    string       `json:"state,omitempty"`
	IsForced bool         `json:"forced,omitempty"`
	Ended    endedRollout `json:"ended,omitzero"`
	// Lacks lists the shared paths that are missing from the snapshot or the set-aside data that is being restored.
	Lacks []string `json:"lacks,omitempty"`
	// Export comes from the previous data node in a move or a restore.
	Export lastExport `json:"export,omitzero"`
	// WillConfirm is true if a save counts only after opConfirmSave, in which Taken is the time of the snapshot.
	WillConfirm bool      `json:"will_confirm,omitempty"`
	Taken       time.Time `json:"taken,omitzero"`
	// HasFiles is true in opNoteFiles if Node has written data that no claim protects.
	HasFiles bool `json:"has_files,omitempty"`
}

// A response is the last message of a call.
type response struct {
	Error string `json:"error,omitempty"`
	// Fault is the code of an Error that is an rpc.Fault.
	Fault  int            `json:"fault,omitempty"`
	Result ops.DataResult `json:"result,omitzero"`
	Status status         `json:"status,omitzero"`
	// Missing has the warnings of Result that name a database outside the data, or the result of opFindLeft.
	Missing []string    `json:"missing,omitempty"`
	States  []keptState `json:"states,omitempty"`
}

// A call is a request with its streams. Those that the operation does not use may be nil.
type call struct {
	request
	in       io.Reader
	out      io.Writer
	progress func(ops.DataProgress)
}

func (c call) report(step string, done, total int64) {
	if c.progress != nil {
		c.progress(ops.DataProgress{Step: step, Done: done, Total: total})
	}
}

// handlers maps each operation to its handler and to the role that the user needs. Nodes also request the operations
// with rpc.Read on their own behalf, without a user.
var handlers = map[operation]struct {
	access rpc.Access
	serve  func(context.Context, *keeper, call) (response, error)
}{
	opStatus:      {access: rpc.Read, serve: serveStatus},
	opMeasure:     {access: rpc.Act, serve: serveMeasure},
	opSave:        {access: rpc.Act, serve: serveSave},
	opConfirmSave: {access: rpc.Act, serve: serveConfirmSave},
	opExportCopy:  {access: rpc.Admin, serve: serveExportCopy},
	opRestore:     {access: rpc.Admin, serve: serveRestore},
	opClaim:       {access: rpc.Admin, serve: serveClaim},
	opMove:        {access: rpc.Admin, serve: serveMove},
	opReceiveMove: {access: rpc.Admin, serve: serveReceiveMove},
	opReceiveCopy: {access: rpc.Read, serve: serveReceiveCopy},
	opConfirm:     {access: rpc.Admin, serve: serveConfirm},
	opYield:       {access: rpc.Read, serve: serveYield},
	opAbandon:     {access: rpc.Admin, serve: serveAbandon},
	opFindLeft:    {access: rpc.Read, serve: serveFindLeft},
	opNoteFiles:   {access: rpc.Read, serve: serveNoteFiles},
	opAdvise:      {access: rpc.Read, serve: serveAdvise},
	opListStates:  {access: rpc.Read, serve: serveListStates},
	opExportState: {access: rpc.Act, serve: serveExportState},
}

// serve carries out a call on this node.
func (p *Part) serve(ctx context.Context, c call) (response, error) {
	c.Op = convertFrom07(c.Op)
	h, isKnown := handlers[c.Op]
	if !isKnown || !filepath.IsLocal(c.App) || filepath.Base(c.App) != c.App {
		return response{}, fmt.Errorf("the node does not support the request %.50q for %.100q: upgrade it", c.Op, c.App)
	}
	if err := api.AuthorizeData(ctx, h.access, c.App); err != nil && h.access != rpc.Read {
		p.local.Actions.RecordAction(ctx, "data "+string(c.Op)+" "+c.App, rpc.AsFault(err).Text, true)
		return response{}, err
	}
	if h.access == rpc.Admin { // These are the steps of moves and restores.
		isFirstStep := slices.Contains([]operation{opMove, opReceiveMove, opRestore}, c.Op)
		end, err := p.delayUpgrades(ctx, c.App, isFirstStep)
		if err != nil {
			return response{}, err
		}
		var linger time.Duration
		if c.Op == opReceiveMove { // The source needs a moment to follow up with opConfirm.
			linger = spreadTimeout
		}
		defer time.AfterFunc(linger, end)
	}
	if err := p.beginRequest(); err != nil {
		return response{}, err
	}
	defer p.work.Done()
	ctx, cancel := p.local.bind(ctx)
	defer cancel()
	k := p.acquireKeeper(c.App)
	defer p.releaseKeeper(k)
	r, err := h.serve(ctx, k, c)
	r.Result.App = c.App
	return r, explainEnd(ctx, err)
}

// bind returns a context that also ends when the daemon stops.
func (l *localNode) bind(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(l.lifetime, func() { cancel(context.Cause(l.lifetime)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// detach returns a context for the steps after a decision, which do not depend on the client.
func (l *localNode) detach(ctx context.Context) (context.Context, func()) {
	return l.bind(context.WithoutCancel(ctx))
}

// explainEnd replaces the bare error of an ended context by its cause.
func explainEnd(ctx context.Context, err error) error {
	if err != nil && err == ctx.Err() {
		return context.Cause(ctx)
	}
	return err
}
