package agent

import (
	"cmp"
	"net/http"
	"slices"
	"sort"
	"strings"
)

// An Agreement records the cluster Master's decision to run processes of an application on this node. In API
// responses, Open Horizon's blockchain and metering fields are always empty.
type Agreement struct {
	Name string `json:"Name"`
	ID   string `json:"ID"` // ID has 64 hex digits.
	// Consumer is "organization/nickname" of the Master, or "local" if there is no Master.
	Consumer     string `json:"Consumer"`
	Counterparty string `json:"Counterparty"` // Counterparty is the Master's identifier.

	// Created is when the start request arrived.
	Created Seconds `json:"Created"`
	// Accepted is when the node found that it can meet the request.
	Accepted Seconds `json:"Accepted"`
	// Started is when the first process was spawned.
	Started Seconds `json:"Started"`
	// DataReceived is when the first process reached the RUNNING state.
	DataReceived Seconds `json:"DataReceived"`
	// Finalized is when all processes were running or had exited as expected.
	Finalized Seconds `json:"Finalized"`
	// Terminated is when the decision to end the agreement was made.
	Terminated Seconds `json:"Terminated"`
	// WorkloadEnded is when the last process stopped.
	WorkloadEnded Seconds `json:"WorkloadEnded"`
	// ProtocolEnded is when the Master was notified of the end.
	ProtocolEnded Seconds `json:"ProtocolEnded"`
	// ForceTerminated is set if the daemon's previous run never recorded the end of this Agreement. It is the
	// time at which the daemon, during its next startup, marked the Agreement as ended.
	ForceTerminated Seconds `json:"ForceTerminated"`
	// Reason is the code for why the agreement ended, or 0 while it is active.
	Reason            int    `json:"Reason"`
	ReasonDescription string `json:"ReasonDescription"`

	Proposal   Proposal            `json:"Proposal"`
	Deployment map[string]Deployed `json:"Deployment"` // Deployment is keyed by process name.
	Workload   Workload            `json:"Workload"`
	Dependents []ServiceDependency `json:"Dependents"`
	Archived   bool                `json:"Archived"`
}

// Proposal records how the Master chose the node for an [Agreement].
type Proposal struct {
	Strategy   string   `json:"strategy"`
	Load       int      `json:"load"` // Load is the expected load from the rules, in percent.
	Candidates []string `json:"candidates"`
	Chosen     string   `json:"chosen"`
	// Trigger is the cause: start_application, restart_sequence, failure, conciliation or re-place.
	Trigger   string   `json:"trigger"`
	Processes []string `json:"processes"`
}

// Deployed records the command, environment and labels with which a process of an [Agreement] was started.
type Deployed struct {
	Command     []string          `json:"Command"`
	Program     string            `json:"Program"`
	Environment map[string]string `json:"Environment"`
	Labels      map[string]string `json:"Labels"`
}

type agreementBody struct {
	Name                string                  `json:"name"`
	Dependents          []ServiceDependency     `json:"dependent_services"`
	Archived            bool                    `json:"archived"`
	ID                  string                  `json:"current_agreement_id"`
	Consumer            string                  `json:"consumer_id"`
	Counterparty        string                  `json:"counterparty_address"`
	Created             Seconds                 `json:"agreement_creation_time"`
	Accepted            Seconds                 `json:"agreement_accepted_time"`
	BlockchainAck       Seconds                 `json:"agreement_bc_update_ack_time"`
	Finalized           Seconds                 `json:"agreement_finalized_time"`
	Terminated          Seconds                 `json:"agreement_terminated_time"`
	ForceTerminated     Seconds                 `json:"agreement_force_terminated_time"`
	Started             Seconds                 `json:"agreement_execution_start_time"`
	DataReceived        Seconds                 `json:"agreement_data_received_time"`
	Deployment          map[string]deployedBody `json:"current_deployment"`
	Proposal            string                  `json:"proposal"`
	ProposalSignature   string                  `json:"proposal_sig"`
	Protocol            string                  `json:"agreement_protocol"`
	ProtocolVersion     int                     `json:"protocol_version"`
	Reason              int                     `json:"terminated_reason"`
	ReasonDescription   string                  `json:"terminated_description"`
	ProtocolEnded       Seconds                 `json:"agreement_protocol_terminated_time"`
	WorkloadEnded       Seconds                 `json:"workload_terminated_time"`
	Metering            struct{}                `json:"metering_notification"`
	Workload            Workload                `json:"workload_to_run"`
	Timeout             Seconds                 `json:"agreement_timeout"`
	BlockchainType      string                  `json:"blockchain_type"`
	BlockchainName      string                  `json:"blockchain_name"`
	BlockchainOrg       string                  `json:"blockchain_org"`
	FailedVerifications uint64                  `json:"failed_verification_attempts"`
}

type deployedBody struct {
	Config     deployedConfig `json:"config"`
	HostConfig struct{}       `json:"host_config"`
}

type deployedConfig struct {
	Env    []string          `json:"Env"`
	Cmd    []string          `json:"Cmd"`
	Image  string            `json:"Image"`
	Labels map[string]string `json:"Labels"`
}

// isArchived reports whether the API lists the agreement among the ended agreements.
func (a *Agreement) isArchived() bool { return a.Archived || a.Terminated != 0 }

func (a *Agreement) body(c clearance) agreementBody {
	b := agreementBody{
		Name:              a.Name,
		Dependents:        nonNil(a.Dependents),
		Archived:          a.Archived,
		ID:                a.ID,
		Consumer:          a.Consumer,
		Counterparty:      a.Counterparty,
		Created:           a.Created,
		Accepted:          a.Accepted,
		Finalized:         a.Finalized,
		Terminated:        a.Terminated,
		ForceTerminated:   a.ForceTerminated,
		Started:           a.Started,
		DataReceived:      a.DataReceived,
		Deployment:        map[string]deployedBody{},
		Proposal:          jsonText(a.Proposal),
		Protocol:          "Basic",
		ProtocolVersion:   1,
		Reason:            a.Reason,
		ReasonDescription: a.ReasonDescription,
		ProtocolEnded:     a.ProtocolEnded,
		WorkloadEnded:     a.WorkloadEnded,
		Workload:          a.Workload,
	}
	for name, d := range a.Deployment {
		labels := d.Labels
		if labels == nil {
			labels = map[string]string{}
		}
		b.Deployment[name] = deployedBody{Config: deployedConfig{
			Env: sortedEnvList(c.redactEnvironment(d.Environment)), Cmd: nonNil(c.redactArgs(d.Command)),
			Image: d.Program, Labels: labels,
		}}
	}
	return b
}

type agreementsBody struct {
	Agreements archiveBody[agreementBody] `json:"agreements"`
}

func listAgreements(c *call) error {
	all, err := c.agent.Agreements(c.r.Context())
	if err != nil {
		return err
	}
	return c.sendAgreements(all)
}

func getAgreement(c *call) error {
	id, err := c.pathParam("id")
	if err != nil {
		return err
	}
	all, err := c.agent.Agreements(c.r.Context())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(a Agreement) bool { return a.ID == id })
	if i < 0 {
		return &NotFound{Input: "agreement", Text: "there is no such agreement"}
	}
	return c.sendAgreements(all[i : i+1])
}

func (c *call) sendAgreements(all []Agreement) error {
	body := agreementsBody{Agreements: newArchive[agreementBody]()}
	for i := range all {
		body.Agreements.add(all[i].body(c.clearance()), all[i].isArchived())
	}
	active := body.Agreements.Active
	archived := body.Agreements.Archived
	sort.Slice(active, func(i, j int) bool {
		a, b := &active[i], &active[j]
		return cmp.Or(cmp.Compare(a.Created, b.Created), strings.Compare(a.ID, b.ID)) < 0
	})
	sort.Slice(archived, func(i, j int) bool {
		a, b := &archived[i], &archived[j]
		return cmp.Or(cmp.Compare(a.Terminated, b.Terminated), strings.Compare(a.ID, b.ID)) < 0
	})
	return c.writeJSON(http.StatusOK, body)
}

func cancelAgreement(c *call) error {
	id, err := c.pathParam("id")
	if err != nil {
		return err
	}
	avoid, err := c.queryFlag("avoid", false)
	if err != nil {
		return err
	}
	if err := c.agent.Cancel(c.r.Context(), id, avoid); err != nil {
		return err
	}
	return c.writeEmpty()
}
