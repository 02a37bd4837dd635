package rollout

import "github.com/supvisors/supvisors/internal/api/ops/progress"

// setError records in the report that its task has failed.
func (p *Report) setError(err error) {
	p.Error = err.Error()
	if f := progress.FailureOf(err); f.Cause != p.Error || f.HasUnknownDependency {
		p.Failure = f
	}
}

// rollBackAfter starts the rollback because of the failure in a report.
func (r *Rollout) rollBackAfter(failedNode string, report Report) {
	r.startRollback(failedNode, report.Error)
	r.Failure = report.Failure
}

// reasonParts returns the parts of Reason, even if only its text was reported or stored.
func (r *Rollout) reasonParts() progress.Failure {
	if r.Failure.Cause != "" {
		return r.Failure
	}
	return parseLegacyFailure(r.Reason)
}

// DescribeFailure returns the parts of the text that Cause returns. They are empty if nothing has failed.
func (r *Rollout) DescribeFailure() progress.Failure {
	f := r.reasonParts()
	if r.FailedNode != "" {
		f.Cause = r.FailedNode + ": " + f.Cause
	}
	return f
}

// failureNote returns the progress note for Reason.
func (r *Rollout) failureNote() progress.Note {
	note := progress.Message(r.Reason).On(r.FailedNode)
	if text := r.reasonParts().String(); text != r.Reason {
		return note.DisplayedAs(text)
	}
	return note
}
