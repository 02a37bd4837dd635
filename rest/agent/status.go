package agent

import (
	"fmt"
	"net/http"
	"runtime"
	"time"
)

// Status describes the node and its connection to the cluster.
type Status struct {
	Exchange        string          // Exchange is the URL of the Master's RPC interface, or "".
	ExchangeVersion string          // ExchangeVersion is the version of the Master.
	OldestVersion   string          // OldestVersion is the oldest node protocol version that is supported.
	Version         string          // Version is this node's protocol and software version.
	Connectivity    map[string]bool // Connectivity maps peer nicknames to the result of the last probe.
	Identifier      string
	Nick            string
	FSMState        string // FSMState is the Supvisors cluster state, or "" without a cluster.
	Master          string // Master is the identifier of the cluster Master, or "".
	Uptime          time.Duration
}

// Workers describes the daemon's long-running components.
type Workers struct {
	Workers []Worker
	// Log lists the status changes of the workers, oldest first. The API shows the last 1,000 entries.
	Log []WorkerEvent
}

// Worker describes one long-running component of the daemon.
type Worker struct {
	Name string
	// Status is added, started, initialized, "initialization failed", terminating, terminated or none.
	Status string
	// Subs maps the name of each subworker to its status.
	Subs map[string]string
}

// WorkerEvent records a status change of a worker or, if Sub is set, of that subworker.
type WorkerEvent struct {
	Time   time.Time // Time is displayed in the local time zone.
	Worker string
	Sub    string
	Status string
}

// String formats the event as a line of the worker status log.
func (e WorkerEvent) String() string {
	at := e.Time.Local().Format(time.DateTime)
	if e.Sub != "" {
		return fmt.Sprintf("%s Worker %s: subworker %s %s.", at, e.Worker, e.Sub, e.Status)
	}
	return fmt.Sprintf("%s Worker %s: %s.", at, e.Worker, e.Status)
}

type statusBody struct {
	Configuration configurationBody `json:"configuration"`
	Connectivity  map[string]bool   `json:"connectivity"`
	Identifier    string            `json:"identifier"`
	Nick          string            `json:"nick_identifier"`
	FSMState      string            `json:"fsm_statename"`
	Master        string            `json:"master_identifier"`
	Uptime        uint64            `json:"uptime"` // Uptime is in seconds.
}

type configurationBody struct {
	Exchange         string `json:"exchange_api"`
	ExchangeVersion  string `json:"exchange_version"`
	OldestVersion    string `json:"required_minimum_exchange_version"`
	PreferredVersion string `json:"preferred_exchange_version"`
	MMS              string `json:"mms_api"`   // MMS is always empty: there is no model management service.
	Agbot            string `json:"agbot_api"` // Agbot is always empty: there is no agreement bot.
	Architecture     string `json:"architecture"`
	Version          string `json:"horizon_version"`
}

func getStatus(c *call) error {
	s, err := c.agent.Status(c.r.Context())
	if err != nil {
		return err
	}
	connectivity := s.Connectivity
	if connectivity == nil {
		connectivity = map[string]bool{}
	}
	return c.writeJSON(http.StatusOK, statusBody{
		Configuration: configurationBody{
			Exchange:         s.Exchange,
			ExchangeVersion:  s.ExchangeVersion,
			OldestVersion:    s.OldestVersion,
			PreferredVersion: s.Version,
			Architecture:     runtime.GOARCH,
			Version:          s.Version,
		},
		Connectivity: connectivity, Identifier: s.Identifier, Nick: s.Nick, FSMState: s.FSMState, Master: s.Master,
		Uptime: uint64(max(0, s.Uptime) / time.Second),
	})
}

// maxWorkerLog limits the number of worker status log entries in a response.
const maxWorkerLog = 1000

type workersBody struct {
	Workers map[string]workerBody `json:"workers"`
	Log     []string              `json:"worker_status_log"`
}

type workerBody struct {
	Name   string            `json:"name"`
	Status string            `json:"status"`
	Subs   map[string]string `json:"subworker_status"`
}

func getWorkers(c *call) error {
	all, err := c.agent.Workers(c.r.Context())
	if err != nil {
		return err
	}
	body := workersBody{Workers: map[string]workerBody{}, Log: []string{}}
	for _, w := range all.Workers {
		subs := w.Subs
		if subs == nil {
			subs = map[string]string{}
		}
		body.Workers[w.Name] = workerBody{Name: w.Name, Status: w.Status, Subs: subs}
	}
	for _, e := range all.Log[max(0, len(all.Log)-maxWorkerLog):] {
		body.Log = append(body.Log, e.String())
	}
	return c.writeJSON(http.StatusOK, body)
}
