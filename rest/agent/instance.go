package agent

import (
	"fmt"
	"runtime"
	"time"
)

// An Instance is one run of an application on this node, from the start of its first process to the exit of its
// last.
type Instance struct {
	ID          string      `json:"ID"`
	Application Application `json:"Application"`
	Created     Seconds     `json:"Created"`
	Started     Seconds     `json:"Started"` // Started is when the first process started.
	// FailureCode is 0, the exit status of a failed process, or 200 for a process in state FATAL.
	FailureCode  int         `json:"FailureCode"`
	FailureText  string      `json:"FailureText"` // FailureText is the spawn error, if any.
	Ending       Seconds     `json:"Ending"`      // Ending is when the instance began to stop.
	Archived     bool        `json:"Archived"`    // Archived is true once the instance has ended.
	Agreements   []string    `json:"Agreements"`
	Definition   string      `json:"Definition"` // Definition is the RecordID of the instance's Definition.
	Managed      bool        `json:"Managed"`
	StartRetries int         `json:"StartRetries"` // StartRetries is the maximum number of start retries.
	Retries      int         `json:"Retries"`      // Retries is the number of start retries so far.
	RetryStarted Seconds     `json:"RetryStarted"` // RetryStarted is when the current retry began.
	StaleEnv     bool        `json:"StaleEnv"`     // StaleEnv is true if the environment has changed since the start.
	Containers   []Container `json:"Containers"`
}

// Container describes one process of an [Instance]. Clients see it as a Docker container.
type Container struct {
	ID      string  `json:"ID"`      // ID equals the container ID in the device API.
	Program string  `json:"Program"` // Program is the path of the executable.
	Command string  `json:"Command"`
	Created Seconds `json:"Created"`
	// State is the Supervisor process state, such as RUNNING, or "" if the process was never started.
	State string `json:"State"`
	// Since is when the process started or exited. It should carry a monotonic clock reading.
	Since time.Time `json:"Since"`
	// ExitStatus follows the shell convention: it is 128 plus the signal number for a killed process.
	ExitStatus int    `json:"ExitStatus"`
	Namespec   string `json:"Namespec"`
	PID        int    `json:"PID"`
	Agreement  string `json:"Agreement"` // Agreement is the ID of the process's agreement, or "".
}

// instanceBody is the JSON form of an Instance in API responses.
type instanceBody struct {
	RefURL        string          `json:"ref_url"`
	Organization  string          `json:"organization"`
	Version       string          `json:"version"`
	Arch          string          `json:"arch"`
	ID            string          `json:"instance_id"`
	Archived      bool            `json:"archived"`
	Created       Seconds         `json:"instance_creation_time"`
	Started       Seconds         `json:"execution_start_time"`
	FailureCode   uint8           `json:"execution_failure_code"` // FailureCode is 255 for a killed process.
	FailureText   string          `json:"execution_failure_desc"`
	Ending        Seconds         `json:"cleanup_start_time"`
	Agreements    []string        `json:"associated_agreements"`
	Definition    string          `json:"microservicedef_id"`
	Path          [][]pathBody    `json:"service_instance_path"`
	AgreementLess bool            `json:"agreement_less"`
	StartRetries  int             `json:"max_retries"`
	RetryDuration int             `json:"max_retry_duration"`
	Retries       int             `json:"current_retry_count"`
	RetryStarted  Seconds         `json:"retry_start_time"`
	StaleEnv      bool            `json:"stale_env"`
	Containers    []containerBody `json:"containers"`
}

type pathBody struct {
	URL          string `json:"url"`
	Organization string `json:"org"`
	Version      string `json:"version"`
}

type containerBody struct {
	ID              string            `json:"Id"`
	Image           string            `json:"Image"`
	Command         string            `json:"Command"`
	Created         Seconds           `json:"Created"`
	State           string            `json:"State"`
	Status          string            `json:"Status"`
	Names           []string          `json:"Names"`
	Labels          map[string]string `json:"Labels"`
	NetworkSettings struct{}          `json:"NetworkSettings"`
	Mounts          []struct{}        `json:"Mounts"`
	PID             int               `json:"Pid"`
	Namespec        string            `json:"Namespec"`
}

func (i *Instance) body(c clearance) instanceBody {
	app := &i.Application
	b := instanceBody{
		RefURL:        app.url(),
		Organization:  app.Organization,
		Version:       app.Version,
		Arch:          runtime.GOARCH,
		ID:            i.ID,
		Archived:      i.Archived,
		Created:       i.Created,
		Started:       i.Started,
		FailureCode:   uint8(i.FailureCode),
		FailureText:   i.FailureText,
		Ending:        i.Ending,
		Agreements:    nonNil(i.Agreements),
		Definition:    i.Definition,
		Path:          [][]pathBody{{{URL: app.url(), Organization: app.Organization, Version: app.Version}}},
		AgreementLess: !i.Managed,
		StartRetries:  i.StartRetries,
		Retries:       i.Retries,
		RetryStarted:  i.RetryStarted,
		StaleEnv:      i.StaleEnv,
		Containers:    []containerBody{},
	}
	for j := range i.Containers {
		b.Containers = append(b.Containers, i.Containers[j].body(app, c))
	}
	return b
}

func (p *Container) body(app *Application, c clearance) containerBody {
	state, status := p.dockerState()
	labels := map[string]string{"openhorizon.anax.service_name": app.url()}
	if p.Agreement != "" {
		labels["openhorizon.anax.agreement_id"] = p.Agreement
	}
	return containerBody{
		ID: p.ID, Image: p.Program, Command: c.redactCommand(p.Command),
		Created: p.Created, State: state, Status: status, Names: []string{"/" + p.Namespec},
		Labels: labels, Mounts: []struct{}{}, PID: p.PID, Namespec: p.Namespec,
	}
}

// dockerState returns the Docker state name for the process, and the status text that docker ps would show.
func (p *Container) dockerState() (state, status string) {
	ago := humanDuration(time.Since(p.Since))
	switch p.State {
	case "STARTING", "BACKOFF":
		return "restarting", fmt.Sprintf("Restarting (%d) %s ago", p.ExitStatus, ago)
	case "RUNNING", "STOPPING":
		return "running", "Up " + ago
	case "EXITED", "STOPPED", "FATAL", "UNKNOWN":
		return "exited", fmt.Sprintf("Exited (%d) %s ago", p.ExitStatus, ago)
	}
	return "created", "Created"
}

// humanDuration formats d in its largest unit, as Docker does.
func humanDuration(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Second:
		return "Less than a second"
	case d < 2*time.Second:
		return "1 second"
	case d < time.Minute:
		return fmt.Sprintf("%d seconds", d/time.Second)
	case d < 2*time.Minute:
		return "About a minute"
	case d < time.Hour:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	case d < 2*time.Hour:
		return "About an hour"
	case d < 2*day:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d < 14*day:
		return fmt.Sprintf("%d days", d/day)
	case d < 60*day:
		return fmt.Sprintf("%d weeks", d/(7*day))
	case d < 2*365*day:
		return fmt.Sprintf("%d months", d/(30*day))
	}
	return fmt.Sprintf("%d years", d/(365*day))
}
