package agent

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// surfaces tells of the codes of events whether they are an error of an application that users should see, or the start that takes such an error
// back.
var surfaces = map[string]bool{
	"error_start_container":              true,
	"error_start_service":                true,
	"error_service_configuration":        true,
	"cancel_agreement_execution_timeout": true,
	"cancel_agreement_service_suspended": true,
	"agreement_reached":                  false,
	"start_service":                      false,
}

// loggedEvent is what is read of an event. Its source is an agreement, which has a workload, or a service.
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

// surfacedErrors tells the last error of each application that was not started since, oldest first.
func surfacedErrors(c *call) error {
	events, err := c.agent.Events(c.r.Context(), url.Values{}, false)
	if err != nil {
		return err
	}
	open := []surfacedBody{}
	for event, err := range events {
		if err != nil {
			return err
		}
		var e loggedEvent
		if err := json.Unmarshal(respond.Compact(event), &e); err != nil {
			return err
		}
		bad, known := surfaces[e.Code]
		if !known {
			continue
		}
		work := e.workload()
		open = slices.DeleteFunc(open, func(o surfacedBody) bool { return o.Workload == work })
		if bad {
			open = append(open, surfacedBody{
				ID:       e.ID,
				Message:  e.Message,
				Code:     e.Code,
				Hidden:   false,
				Workload: work,
				Time:     time.Unix(e.Time, 0).String(),
			})
		}
	}
	return c.json(http.StatusOK, open)
}
