package base

import "context"

// Templates lets a roll-out write the targets of [template:x] at the right moment, and take them back.
type Templates interface {
	// SaveTarget keeps the present content of a target, or the fact that it is missing, in a folder. An earlier copy
	// in that folder stays.
	SaveTarget(target, folder string) error
	// Write takes in the templates of the last reread and brings all targets up to date now. Before that, it restores
	// the targets in restore from what SaveTarget has kept in folder. The result has the error of each template that
	// is not applied, by its name.
	Write(ctx context.Context, restore []string, folder string) (map[string]error, error)
	// Unapplied returns why templates are not applied, by their names: the last write has failed, or the target was
	// edited or removed since. It changes no file.
	Unapplied() map[string]error
}
