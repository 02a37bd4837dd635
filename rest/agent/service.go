package agent

import (
	"encoding/base64"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// Services holds the configurations and the runs of a node's applications.
type Services struct {
	Definitions []Definition
	Instances   []Instance
}

// Definition is the configuration of an application. If Archived is true, it is a former configuration.
type Definition struct {
	RecordID    string
	Application Application
	Label       string
	Description string
	Requires    []ServiceDependency
	Processes   []Process
	Signature   string // Signature is the configuration's signature in base64, or "".
	Updated     Seconds
	Archived    bool
	Hash        []byte // Hash is the SHA-256 hash of the effective configuration.
}

// Process is the configuration of one process in a [Definition].
type Process struct {
	Name        string            `json:"Name"`
	Command     string            `json:"Command"`
	Arguments   []string          `json:"-"` // Arguments is Command split into words.
	Environment map[string]string `json:"Environment"`
	Directory   string            `json:"Directory"`
	User        string            `json:"User"`
	Autostart   bool              `json:"Autostart"`
}

type servicesBody struct {
	Config      []configBody                `json:"config"`
	Definitions archiveBody[definitionBody] `json:"definitions"`
	Instances   archiveBody[instanceBody]   `json:"instances"`
}

// archiveBody splits a list in a response into active and archived entries.
type archiveBody[T any] struct {
	Active   []T `json:"active"`
	Archived []T `json:"archived"`
}

func newArchive[T any]() archiveBody[T] { return archiveBody[T]{Active: []T{}, Archived: []T{}} }

func (b *archiveBody[T]) add(item T, archived bool) {
	if archived {
		b.Archived = append(b.Archived, item)
	} else {
		b.Active = append(b.Active, item)
	}
}

func listServices(c *call) error {
	all, err := c.agent.Services(c.r.Context())
	if err != nil {
		return err
	}
	body := servicesBody{
		Config:      c.configBodies(),
		Definitions: newArchive[definitionBody](),
		Instances:   newArchive[instanceBody](),
	}
	for i := range body.Config {
		// The hzn client cannot parse attributes here. They are available from /service/config.
		body.Config[i].Attributes = []map[string]any{}
	}
	for i := range all.Definitions {
		d := &all.Definitions[i]
		body.Definitions.add(d.body(c.clearance()), d.Archived)
	}
	for i := range all.Instances {
		body.Instances.add(all.Instances[i].body(c.clearance()), all.Instances[i].Archived)
	}
	return c.writeJSON(http.StatusOK, body)
}

// definitionBody is the JSON form of a Definition. The upgrade and image fields are placeholders, because nodes
// have neither feature.
type definitionBody struct {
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

// processBody describes a process with the fields of a container plus some Supervisor program options.
type processBody struct {
	Command     []string `json:"command"`
	Environment []string `json:"environment"` // Each entry has the form NAME=value.
	Directory   string   `json:"directory"`
	User        string   `json:"user"`
	Autostart   bool     `json:"autostart"`
}

func (d *Definition) body(c clearance) definitionBody {
	app := &d.Application
	b := definitionBody{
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
		RequiredServices:    nonNil(d.Requires),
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
			Command:     nonNil(args),
			Environment: sortedEnvList(env),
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

// sortedEnvList converts env to a sorted list of NAME=value strings.
func sortedEnvList(env map[string]string) []string {
	list := []string{}
	for name, value := range env {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}

// nonNil returns list, or an empty slice if list is nil, so that JSON shows [] instead of null.
func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// jsonText encodes value as JSON, for response fields that hold JSON inside a string.
func jsonText(value any) string { return string(respond.Compact(value)) }
