package clustering

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
)

// PrepareRotation implements api.AuthorityRotator.
func (f members) PrepareRotation(ctx context.Context, force bool) (ops.Rotation, error) {
	k, err := f.keeper()
	if err != nil {
		return ops.Rotation{}, err
	}
	rotation, err := k.PrepareRotation(ctx, force)
	return describeRotation(rotation), err
}

// RotateAuthority implements api.AuthorityRotator.
func (f members) RotateAuthority(ctx context.Context, authority string) (ops.Rotation, error) {
	k, err := f.keeper()
	if err != nil {
		return ops.Rotation{}, err
	}
	rotation, err := k.RotateAuthority(ctx, authority)
	return describeRotation(rotation), err
}

func describeRotation(r enroll.Rotation) ops.Rotation {
	return ops.Rotation{
		Authority:   r.Authority,
		Certificate: r.Certificate,
		Renewed:     r.Renewed,
		Holders:     r.Holders,
		Absent:      r.Absent,
		Removed:     r.Removed,
	}
}

// SoleAuthority implements api.AuthorityRotator.
func (f members) SoleAuthority() string {
	if f.Identity == nil {
		return ""
	}
	if trusted := f.Identity.Node.Bundle(); len(trusted) == 1 {
		return trusted.Fingerprint()
	}
	return ""
}

// rotationProblems reports a rotation of the authority that is unfinished, or that a node has missed.
func rotationProblems(k *enroll.Manager) []doctor.Problem {
	problems := doctor.MissedRotation(k.Estranged())
	if k.Node.IsRotating() {
		problems = append(problems, doctor.UnfinishedRotation())
	}
	return problems
}
