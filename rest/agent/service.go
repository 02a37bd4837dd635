package agent

import (
	"encoding/base64"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// Services are the configurations and runs of the applications of a node.
type Services struct {
	Definitions []Definition
	Instances   []Instance
}

// Definition is the configuration of an application, a former one if Archived.
type Definition struct {
	RecordID    string
	Application Application
	Label       string
	Description string
	Requires    []ServiceDependency
	Processes   []Process
	Signature   string // of the configuration, base64; "" without one
	Updated     Seconds
	Archived    bool
	Hash        []byte // SHA-256 of the effective configuration
}

// Process is what an application has a process do.
type Process struct {
	Name        string            `json:"Name"`
	Command     string            `json:"Command"`
	Arguments   []string          `json:"-"` // the words of Command
	Environment map[string]string `json:"Environment"`
	Directory   string            `json:"Directory"`
	User        string            `json:"User"`
	Autostart   bool              `json:"Autostart"`
}

type servicesBody struct {
	Config      []configBody              `json:"config"`
	Definitions archiveBody[definition]   `json:"definitions"`
	Instances   archiveBody[instanceBody] `json:"instances"`
}

// archiveBody has what is, and what has been.
type archiveBody[T any] struct {
	Active   []T `json:"active"`
	Archived []T `json:"archived"`
}

func newArchive[T any]() archiveBody[T] { return archiveBody[T]{Active: []T{}, Archived: []T{}} }

func (b *archiveBody[T]) add(one T, archived bool) {
	if archived {
		b.Archived = append(b.Archived, one)
	} else {
		b.Active = append(b.Active, one)
	}
}

func services(c *call) error {
	all, err := c.agent.Services(c.r.Context())
	if err != nil {
		return err
	}
	body := servicesBody{
		Config:      c.configs(),
		Definitions: newArchive[definition](),
		Instances:   newArchive[instanceBody](),
	}
	for i := range body.Config {
		body.Config[i].Attributes = []map[string]any{} // hzn cannot read any; /service/config has them
	}
	for i := range all.Definitions {
		d := &all.Definitions[i]
		body.Definitions.add(d.body(c.clearance()), d.Archived)
	}
	for i := range all.Instances {
		body.Instances.add(all.Instances[i].body(c.clearance()), all.Instances[i].Archived)
	}
	return c.json(http.StatusOK, body)
}

// definition is a Definition for clients. What is about upgrades and images says that there are none.
type definition struct {
	RecordID            string              `json:"record_id"`
	Owner               string              `json:"owner"`
	Label               string              `json:"label"`
	Description         string              `json:"description"`
	SpecRef             string              `json:"specRef"`
	Organization        string              `json:"organization"`
	Version             string              `json:"version"`
	Arch                string              `json:"arch"`
	Sharable            string              `json:"sharable"`
	DownloadURL         string              `json:"downloadUrl"`
	MatchHardware       struct{}            `json:"matchHardware"`
	UserInput           []userInputBody     `json:"userInput"`
	Workloads           []struct{}          `json:"workloads"`
	Public              bool                `json:"public"`
	RequiredServices    []ServiceDependency `json:"requiredServices"`
	Deployment          string              `json:"deployment"`
	DeploymentSignature string              `json:"deployment_signature"`
	LastUpdated         string              `json:"lastUpdated"`
	Archived            bool                `json:"archived"`
	Name                string              `json:"name"`
	RequestedArch       string              `json:"requested_arch"`
	UpgradeVersionRange string              `json:"upgrade_version_range"`
	AutoUpgrade         bool                `json:"auto_upgrade"`
	ActiveUpgrade       bool                `json:"active_upgrade"`
	UpgradeStart        Seconds             `json:"upgrade_start_time"`
	UpgradeUnregistered Seconds             `json:"upgrade_ms_unregistered_time"`
	UpgradeCleared      Seconds             `json:"upgrade_agreements_cleared_time"`
	UpgradeExecution    Seconds             `json:"upgrade_execution_start_time"`
	UpgradeReregistered Seconds             `json:"upgrade_ms_reregistered_time"`
	UpgradeFailed       Seconds             `json:"upgrade_failed_time"`
	UpgradeFailure      uint64              `json:"upgrade_failure_reason"`
	UpgradeDescription  string              `json:"upgrade_failure_description"`
	UpgradeNewID        string              `json:"upgrade_new_ms_id"`
	MetadataHash        string              `json:"metadata_hash"`
	ImageStore          struct{}            `json:"imageStore"`
}

type userInputBody struct {
	Name    string `json:"name"`
	Label   string `json:"label"`
	Type    string `json:"type"`
	Default string `json:"defaultValue"`
}

// processBody has the fields of a container, and some of a program.
type processBody struct {
	Command     []string `json:"command"`
	Environment []string `json:"environment"` // NAME=value
	Directory   string   `json:"directory"`
	User        string   `json:"user"`
	Autostart   bool     `json:"autostart"`
}

func (d *Definition) body(c clearance) definition {
	app := &d.Application
	b := definition{
		RecordID:            d.RecordID,
		Owner:               "local",
		Label:               d.Label,
		Description:         d.Description,
		SpecRef:             app.url(),
		Organization:        app.Organization,
		Version:             app.Version,
		Arch:                runtime.GOARCH,
		Sharable:            "singleton",
		Public:              true,
		RequiredServices:    listed(d.Requires),
		DeploymentSignature: d.Signature,
		LastUpdated:         time.Unix(int64(d.Updated), 0).UTC().Format(time.RFC3339),
		Archived:            d.Archived,
		Name:                app.Name,
		RequestedArch:       runtime.GOARCH,
		UpgradeVersionRange: anyVersion,
		AutoUpgrade:         true,
		MetadataHash:        base64.StdEncoding.EncodeToString(d.Hash),
	}
	inputs := map[string]string{}
	deployed := map[string]processBody{}
	for _, p := range d.Processes {
		env := c.redactEnvironment(p.Environment)
		args := c.redactArgs(p.Arguments)
		maps.Copy(inputs, env)
		dir := secret.RedactIndented(p.Directory)
		deployed[p.Name] = processBody{
			Command:     listed(args),
			Environment: assignments(env),
			Directory:   dir,
			User:        p.User,
			Autostart:   p.Autostart,
		}
	}
	b.UserInput = []userInputBody{}
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		b.UserInput = append(b.UserInput, userInputBody{Name: name, Label: name, Type: "string", Default: inputs[name]})
	}
	b.Deployment = jsonText(map[string]any{"services": deployed})
	return b
}

// assignments returns an environment as NAME=value, sorted.
func assignments(env map[string]string) []string {
	list := []string{}
	for name, value := range env {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}

// listed returns a list that is one in JSON as well.
func listed[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// jsonText returns JSON as a text, which is itself a value of a document.
func jsonText(value any) string { return string(respond.Compact(value)) }
