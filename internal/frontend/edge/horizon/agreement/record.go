package agreement

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/rest/agent"
)

// source returns the event log source for a process: its agreement if it has one, and otherwise its
// application.
func (h *History) source(app *application, m *member) eventlog.Source {
	if m.agreement != nil {
		return agreementSource(&m.agreement.Agreement)
	}
	return h.serviceSource(app)
}

func agreementSource(a *agent.Agreement) eventlog.Source {
	s := eventlog.Agreement{
		ID: a.ID,
		Workload: eventlog.Workload{
			URL:     a.Workload.URL,
			Org:     a.Workload.Organization,
			Version: a.Workload.Version,
			Arch:    a.Workload.Arch,
		},
		ConsumerID: a.Consumer,
		Protocol:   "Basic",
	}
	for _, d := range a.Dependents {
		s.DependentServices = append(s.DependentServices, eventlog.ServiceRef{URL: d.URL, Org: d.Organization})
	}
	return s
}

func (h *History) serviceSource(app *application) eventlog.Source {
	service := h.cfg.Application(app.name)
	w := service.Workload()
	s := eventlog.Service{URL: w.URL, Org: w.Organization, Version: w.Version, Arch: w.Arch}
	if app.run != nil {
		s.InstanceID = app.run.ID
		s.AgreementIDs = app.run.Agreements
	}
	return s
}

func (h *History) record(severity eventlog.Severity, code string, source eventlog.Source, format string, args ...any) {
	h.cfg.Log.Append(eventlog.Record{
		Severity: severity,
		Code:     code,
		Source:   source,
		Message:  fmt.Sprintf(format, args...),
	})
}

func (h *History) recordProposal(a *liveAgreement, ns process.Namespec) {
	h.record(eventlog.Info, eventlog.CodeProposalReceived, agreementSource(&a.Agreement),
		"%s wants %s to be started (%s).",
		a.Consumer, ns, a.Proposal.Trigger)
}

func (h *History) recordRejection(a *liveAgreement, ns process.Namespec, err error) {
	problem := "is disabled"
	if err != nil {
		problem = "is not known"
	}
	h.record(eventlog.Warning, eventlog.CodeProposalRejected, agreementSource(&a.Agreement), "Process %s %s here.", ns,
		problem)
}

func (h *History) recordAgreement(a *liveAgreement) {
	h.record(eventlog.Info, eventlog.CodeAgreementReached, agreementSource(&a.Agreement),
		"Agreement with %s about %s is reached.",
		a.Consumer, a.Workload.URL)
}

// recordCancelled logs that an agreement is terminating.
func (h *History) recordCancelled(a *liveAgreement) {
	severity := eventlog.Info
	code := eventlog.CodeAgreementCancelled
	switch a.Reason {
	case Suspended:
		code = eventlog.CodeCancelledSuspended
	case StartTimeout:
		severity = eventlog.Warning
		code = eventlog.CodeCancelledTimeout
	}
	h.record(severity, code, agreementSource(&a.Agreement), "Agreement about %s ends: %d %s.", a.Workload.URL, a.Reason,
		a.ReasonDescription)
}

// recordEnded logs that an agreement has ended.
func (h *History) recordEnded(a *agent.Agreement) {
	h.record(eventlog.Info, eventlog.CodeAgreementEnded, agreementSource(a), "Agreement about %s has ended.",
		a.Workload.URL)
}

// serviceStarting logs the start of an unmanaged application. serviceCompleted and serviceFailed log the
// outcome.
func (h *History) serviceStarting(app *application) {
	if !app.run.Managed {
		h.record(eventlog.Info, eventlog.CodeServiceStarting, h.serviceSource(app), "Service %s is being started.",
			app.name)
	}
}

func (h *History) serviceFailed(app *application, i process.Info) {
	if app.run != nil && !app.run.Managed {
		h.record(eventlog.Error, eventlog.CodeServiceStartError, h.serviceSource(app),
			"Service %s could not be started: process %s is FATAL.",
			app.name, i.Name)
	}
}

func (h *History) serviceCompleted(app *application) {
	if app.run == nil || app.run.Managed || app.run.found || app.run.complete || app.run.Ending != 0 || app.up == 0 {
		return
	}
	for _, m := range app.processes {
		done := m.info.State == process.Running || m.info.State == process.Exited && m.info.Expected
		if (m.spec.Autostart || m.run == app.run) && !done {
			return
		}
	}
	app.run.complete = true
	h.record(eventlog.Info, eventlog.CodeServiceStarted, h.serviceSource(app), "Service %s is started.", app.name)
}
