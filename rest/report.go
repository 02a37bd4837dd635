package rest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// resultStatus returns the HTTP status for the result of a successful call at path. A few methods describe their
// failures in the result, instead of returning a fault. Paths below /rpc always get 200, because supervisorctl reads a
// result there only with that status.
func resultStatus(path string, data []byte) int {
	name, isOps := strings.CutPrefix(path, "/ops/")
	name, _, _ = strings.Cut(name, "/")
	switch {
	case !isOps:
	case name == "start", name == "stop", name == "restart":
		return reportStatus(data)
	case name == "drain", name == "undrain", name == "remove_node":
		return nodeChangeStatus(data)
	}
	return http.StatusOK
}

// nodeChangeStatus returns the HTTP status for the result of a drain, an undrain or a removal: 400 if a node has an
// error, or one of its processes stays or does not run, and otherwise 200.
func nodeChangeStatus(data []byte) int {
	type process struct {
		Node   string `json:"node"`
		Reason string `json:"reason"`
	}
	var changes []struct {
		Node      string    `json:"node"`
		Error     string    `json:"error"`
		Processes []process `json:"processes"`
	}
	if err := json.Unmarshal(data, &changes); err != nil {
		return http.StatusOK
	}
	for _, change := range changes {
		hasFailed := func(p process) bool { return p.Node == change.Node || p.Reason != "" }
		if change.Error != "" || slices.ContainsFunc(change.Processes, hasFailed) {
			return http.StatusBadRequest
		}
	}
	return http.StatusOK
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
