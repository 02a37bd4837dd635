package agent

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// surfacedCodes lists the event codes that /eventlog/surface considers. True marks an application error to show
// to users, and false marks a successful start, which clears the error.
var surfacedCodes = map[string]bool{
	"error_start_container":              true,
	"error_start_service":                true,
	"error_service_configuration":        true,
	"cancel_agreement_execution_timeout": true,
	"cancel_agreement_service_suspended": true,
	"agreement_reached":                  false,
	"start_service":                      false,
}

// loggedEvent holds the fields of an event log entry that surfacedErrors needs. The source is either an
// agreement, which has a workload, or a service.
type loggedEvent struct {
	ID      string `json:"record_id"`
	Time    int64  `json:"timestamp"`
	Message string `json:"message"`
	Code    string `json:"event_code"`
	Source  struct {
		Workload     Workload `json:"workload_to_run"`
		URL          string   `json:"service_url"`
		Organization string   `json:"organization"`
		Version      string   `json:"version"`
		Arch         string   `json:"arch"`
	} `json:"event_source"`
}

func (e *loggedEvent) workload() Workload {
	if s := &e.Source; s.URL != "" {
		return Workload{URL: s.URL, Organization: s.Organization, Version: s.Version, Arch: s.Arch}
	}
	return e.Source.Workload
}

type surfacedBody struct {
	ID       string   `json:"record_id"`
	Message  string   `json:"message"`
	Code     string   `json:"event_code"`
	Hidden   bool     `json:"hidden"`
	Workload Workload `json:"workload"`
	Time     string   `json:"timestamp"`
}

// surfacedErrors responds with the latest error of each application that has not started successfully since,
// oldest first.
func surfacedErrors(c *call) error {
	events, err := c.agent.Events(c.r.Context(), url.Values{}, false)
	if err != nil {
		return err
	}
	unresolved := []surfacedBody{}
	for event, err := range events {
		if err != nil {
			return err
		}
		var e loggedEvent
		if err := json.Unmarshal(respond.Compact(event), &e); err != nil {
			return err
		}
		isError, known := surfacedCodes[e.Code]
		if !known {
			continue
		}
		work := e.workload()
		unresolved = slices.DeleteFunc(unresolved, func(o surfacedBody) bool { return o.Workload == work })
		if isError {
			unresolved = append(unresolved, surfacedBody{
				ID:       e.ID,
				Message:  e.Message,
				Code:     e.Code,
				Hidden:   false,
				Workload: work,
				Time:     time.Unix(e.Time, 0).String(),
			})
		}
	}
	return c.writeJSON(http.StatusOK, unresolved)
}
