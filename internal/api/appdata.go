package api

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// ErrUnknownDataResult means that a move or a restore may have taken effect.
var ErrUnknownDataResult = errors.New("the result is unknown")

// AppData manages the data of apps. Its methods work on any node, and forward to the nodes that have the data.
//
// The API has authorized the caller, checked that the app is deployed or sticky, and resolved nodes. The context
// identifies the caller, and ends when the client goes away. An error's text is shown to the user. A progress function
// is never nil, does not block, and may be called often and from any goroutine.
type AppData interface {
	// ListData measures the data of an app, or of all deployed apps that have any if app is "".
	ListData(ctx context.Context, app string) ([]ops.Data, error)
	// SummarizeData describes the data of a sticky app from what is already known, without walking any folder. It
	// returns false at once for other apps.
	SummarizeData(ctx context.Context, app string) (ops.Data, bool)
	// CheckDeparture returns an error if a replica that leaves a node would run without a guarded file that its app has
	// written there, and warnings for other written files. It ignores a sticky app, which the Master keeps in place.
	CheckDeparture(ctx context.Context, app, node string, isForced bool) (warnings []string, err error)
	// SaveData writes a snapshot to w as a .tar.gz. node may be "" unless the app runs on several nodes.
	// The archive counts as an export once it is written, or with willConfirm only after ConfirmSave.
	SaveData(ctx context.Context, app, node string, willConfirm bool, w io.Writer) (ops.DataResult, error)
	// ConfirmSave records that a client has stored the archive whose header has this node and time.
	ConfirmSave(ctx context.Context, app, node string, taken time.Time) error
	// SaveState is like SaveData for the kept state with a name, which does not count as an export.
	SaveState(ctx context.Context, app, name string, w io.Writer) (ops.DataResult, error)
	// RestoreData replaces the data, and waits until the app runs. archive is nil unless the source is ops.FromArchive.
	RestoreData(ctx context.Context, request ops.DataRestore, archive io.Reader,
		progress func(ops.DataProgress)) (ops.DataResult, error)
	// MoveData moves the data and the app to a node, and waits until the app runs there.
	MoveData(ctx context.Context, app, node string, progress func(ops.DataProgress)) (ops.DataResult, error)
}
