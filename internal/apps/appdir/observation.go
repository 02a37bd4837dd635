package appdir

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// An Observation finds the files that appear or change while prepare or a one-off command runs.
type Observation struct {
	places   []survey.Place
	isOneOff bool
	// written has a hash of the path of each file that was written before the command. fromRun has those of the files that
	// an earlier one-off command had left.
	written, fromRun map[uint64]bool
	seed             maphash.Seed
}

// ObserveBuild surveys the places outside the versions before the prepare command. s.Dir.App must not be nil.
func (s Switch) ObserveBuild(ctx context.Context) (*Observation, error) {
	o := &Observation{places: []survey.Place{survey.InData, survey.InHome, survey.InPath, survey.BehindLink}}
	return o, o.noteExistingFiles(ctx, s)
}

// ObserveRun surveys HOME before a one-off command. s.Dir.App must not be nil.
func (s Switch) ObserveRun(ctx context.Context) (*Observation, error) {
	o := &Observation{places: []survey.Place{survey.InHome}, isOneOff: true}
	return o, o.noteExistingFiles(ctx, s)
}

func (o *Observation) noteExistingFiles(ctx context.Context, s Switch) error {
	o.written, o.fromRun, o.seed = map[uint64]bool{}, map[uint64]bool{}, maphash.MakeSeed()
	return o.newWalker(ctx, s).run(func(f file) error {
		switch {
		case f.isFromRun:
			o.fromRun[o.hash(f)] = true
		case f.kind != survey.Prepared:
			o.written[o.hash(f)] = true
		}
		return nil
	})
}

func (o *Observation) hash(f file) uint64 { return maphash.String(o.seed, f.location) }

// newWalker ignores the patterns that make further files disposable, because a later version may drop them.
func (o *Observation) newWalker(ctx context.Context, s Switch) *walker {
	app := *s.Dir.App
	app.Disposable = slices.DeleteFunc(slices.Clone(app.Disposable), func(p string) bool { return !isNegation(p) })
	s.Dir.App = &app
	return s.newWalker(ctx, func(p survey.Place) bool { return slices.Contains(o.places, p) })
}

// mayHaveProduced reports whether nothing shows that the app, and not the command, has written a file.
func (o *Observation) mayHaveProduced(w *walker, f file) bool {
	return slices.Contains(o.places, f.site.place) && !o.written[o.hash(f)] &&
		(f.kind != survey.WrittenSQLite || !w.origins.isOpenForWriting(f.entry))
}

// attributeFile returns a file as a survey would classify it if the command ended now.
func (o *Observation) attributeFile(w *walker, f file) file {
	switch {
	case f.kind == survey.Prepared || !o.mayHaveProduced(w, f):
	case o.isOneOff || o.fromRun[o.hash(f)]:
		f.isFromRun = f.kind.IsWritten()
	default:
		f.kind, f.isFromRun = survey.Prepared, false
	}
	return f
}

// Finish records what the command has produced. Calls for one app must not overlap, although the commands may.
func (o *Observation) Finish(ctx context.Context, s Switch) error {
	w := o.newWalker(ctx, s)
	before := w.origins.record()
	record := maps.Clone(before)
	delete(record, duringRun)
	for _, place := range o.places {
		record[place] = &fileStates{}
	}
	add := func(key survey.Place, f file) {
		record[key] = cmp.Or(record[key], &fileStates{})
		for _, e := range append(f.companions, f.entry) {
			record[key].add(f.site.locate(e), before[key])
		}
	}
	err := w.run(func(f file) error {
		// A command that has ended meanwhile may have recorded a file that was incomplete when this one began.
		isRecorded := before[f.site.place] != nil && before[f.site.place].has(f.site.locate(f.entry))
		f = o.attributeFile(w, f)
		switch {
		case f.isFromRun:
			add(duringRun, f)
		case f.kind == survey.Prepared && (isRecorded || o.mayHaveProduced(w, f)):
			add(f.site.place, f)
		}
		return nil
	})
	for key, states := range record {
		if states != before[key] {
			states.sort()
		}
	}
	if err != nil || reflect.DeepEqual(record, before) {
		return err
	}
	return s.Dir.writeOwnFile(preparedFile, record)
}
