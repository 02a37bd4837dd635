package restapi

import (
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// rawRoutes describes the uploads and streams that other parts serve on the node's main listeners. OpenAPI cannot
// describe the WebSocket of /ops/run.
func rawRoutes(table *rpc.Table) []rest.RawRoute {
	logs, _ := table.Lookup("ops.logs") // Every daemon has this method.
	name := rpc.Param{Name: "name", Kind: rpc.String, Doc: "the name of an app or of a [release:NAME] section"}
	const signatureDoc = "Return the hashes of the newest kept version, for the upload of a delta."
	packed := rpc.Param{Name: ops.PackedParameter, Kind: rpc.Boolean, Doc: "supervisorctl packs the new version itself"}
	upload := []rpc.Param{
		name,
		{Name: "file", Kind: rpc.String, Doc: "the file name of the archive"},
		{Name: "first", Kind: rpc.String, Doc: "the node that changes first"},
		{Name: "parallel", Kind: rpc.Int, Doc: "how many nodes change at a time"},
		{Name: "soak", Kind: rpc.Int, Doc: "the seconds for which changed programs must keep running"},
		{Name: "without_missing", Kind: rpc.Boolean, Doc: "leave out the nodes that are down"},
		{Name: "force", Kind: rpc.Boolean, Doc: "continue if a spare fails or another prepare_once may be running"},
		{Name: "follow", Kind: rpc.Boolean, Optional: true, Default: true, Doc: "stream the progress as text"},
		{Name: ops.BaseParameter, Kind: rpc.String, Doc: "if the body is a delta, the signature's header " + ops.BaseHeader},
	}
	routes := []rest.RawRoute{
		{
			Verb: http.MethodGet, Path: api.LogsPath, ID: "get_ops_logs",
			Doc: "Stream the merged logs of many processes.",
			Params: slices.Concat(logs.Params[0].Members, []rpc.Param{
				{Name: "format", Kind: rpc.String, Values: []string{"text", "json"}, Doc: "text, or JSON Lines"},
				{Name: "follow", Kind: rpc.Boolean, Doc: "continue with new lines"},
				{Name: "resume", Kind: rpc.String, Doc: "the trailer " + rpc.ResumeTrailer + " of an earlier response"},
			}),
			Produces: []string{"text/plain", "application/x-ndjson"},
			Line:     output.Line{},
		},
		{
			Verb: http.MethodGet, Path: "/ops/audit", ID: "get_ops_audit",
			Doc: "Export the audit log.",
			Params: []rpc.Param{
				{Name: "since", Kind: rpc.String, Doc: "the start of the time range, as an age or a time"},
				{Name: "until", Kind: rpc.String, Doc: "the end of the time range"},
			},
			Produces: []string{"application/x-ndjson"},
		},
		{
			Verb: http.MethodGet, Path: "/ops/audit/known", ID: "get_ops_audit_known",
			Doc:      "Return the keys and seals that verify an audit log.",
			Params:   []rpc.Param{{Name: "node", Kind: rpc.String, Doc: "the node that has written the log"}},
			Produces: []string{"application/json"},
		},
		{
			Verb: http.MethodPost, Path: "/ops/backup", ID: "post_ops_backup",
			Doc:      "Download a backup of this node.",
			Produces: []string{"application/gzip"},
		},
		{
			Verb: http.MethodPut, Path: "/ops/releases/{name}", ID: "put_ops_releases",
			Doc:    "Deploy an archive as a new version.",
			Params: upload, HasUpload: true,
			Produces: []string{"text/plain", "application/json"},
		},
		{
			Verb: http.MethodPut, Path: "/ops/apps/{name}", ID: "put_ops_apps",
			Doc: "Deploy an archive as an app.",
			Params: slices.Concat(upload, []rpc.Param{
				{Name: "plan", Kind: rpc.Boolean, Doc: "only return what would change"},
				{Name: ops.RepackedParameter, Kind: rpc.String, Doc: "the original archive's SHA-256, which is not verified"},
			}),
			HasUpload: true,
			Produces:  []string{"text/plain", "application/json"},
		},
		{
			Verb: http.MethodGet, Path: "/ops/releases/{name}" + ops.SignatureSuffix, ID: "get_ops_releases_signature",
			Doc:      signatureDoc,
			Params:   []rpc.Param{name, packed},
			Produces: []string{"application/octet-stream"},
		},
		{
			Verb: http.MethodGet, Path: "/ops/apps/{name}" + ops.SignatureSuffix, ID: "get_ops_apps_signature",
			Doc:      signatureDoc,
			Params:   []rpc.Param{name, packed},
			Produces: []string{"application/octet-stream"},
		},
	}
	return append(routes, dataRoutes()...)
}

func dataRoutes() []rest.RawRoute {
	name := rpc.Param{Name: "name", Kind: rpc.String, Doc: "the name of the app"}
	target := rpc.Param{Name: "node", Kind: rpc.String, Doc: "the node that gets the data"}
	source := rpc.Param{
		Name: "source", Kind: rpc.String, Doc: "the copy to restore, or none; required unless from is given",
		Values: []string{ops.FromNewestCopy, ops.FromOlderCopy, ops.FromNothing},
	}
	from := rpc.Param{Name: "from", Kind: rpc.String, Doc: "the name of a kept state from ops.data"}
	force := rpc.Param{Name: "force", Kind: rpc.Boolean, Doc: "accept the archive of another app, or one with an unknown state directory"}
	events := []string{"application/x-ndjson"}
	return []rest.RawRoute{
		{
			Verb: http.MethodPost, Path: ops.DataPath + "{name}/save", ID: "post_ops_data_save",
			Doc:      "Download a snapshot of an app's data.",
			Params:   []rpc.Param{name, {Name: "node", Kind: rpc.String, Doc: "the node, if the app runs on several"}, from},
			Produces: []string{"application/gzip"},
		},
		{
			Verb: http.MethodPost, Path: ops.DataPath + "{name}/move", ID: "post_ops_data_move",
			Doc:    "Move an app with its data to another node.",
			Params: []rpc.Param{name, target}, Produces: events, Line: ops.DataEvent{},
		},
		{
			Verb: http.MethodPost, Path: ops.DataPath + "{name}/restore", ID: "post_ops_data_restore",
			Doc:    "Replace an app's data with its copy on another node.",
			Params: []rpc.Param{name, target, source, from}, Produces: events, Line: ops.DataEvent{},
		},
		{
			Verb: http.MethodPut, Path: ops.DataPath + "{name}/restore", ID: "put_ops_data_restore",
			Doc:    "Replace an app's data with a saved archive.",
			Params: []rpc.Param{name, target, force}, HasUpload: true, Produces: events, Line: ops.DataEvent{},
		},
	}
}
