package rest

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/rpc"
)

// isOperation reports whether path is the route of a method that describes its failures in a report, instead of
// returning a fault. Paths below /rpc are excluded, because supervisorctl reads a result there only with status 200.
func isOperation(path string) bool {
	return path == "/ops/start" || path == "/ops/stop" || path == "/ops/restart"
}

// reportStatus returns the HTTP status for the report of an operation: 403 if a step was forbidden, 400 after any
// other failure, and otherwise 200. It reads the JSON form, which is the same for a local and a remote method.
func reportStatus(data []byte) int {
	type event struct {
		Status int `json:"status"`
	}
	var report struct {
		OK     bool    `json:"ok"`
		Code   int     `json:"code"`
		Events []event `json:"events"`
	}
	if err := json.Unmarshal(data, &report); err != nil || report.OK {
		return http.StatusOK
	}
	if report.Code == rpc.Forbidden || slices.Contains(report.Events, event{Status: rpc.Forbidden}) {
		return http.StatusForbidden
	}
	return http.StatusBadRequest
}
