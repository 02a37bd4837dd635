package control

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// An operation expands the bare name of an app to "app:*" in an early step. Supervisor's "group:*" starts manual tasks,
// but the bare name must not start them. This file removes the manual tasks that the expansion has added.

// skipsTasksOf reports whether word is an "app:*" that was expanded from the bare name of an app, and that the user has
// not also typed.
func (o *operation) skipsTasksOf(word string) bool {
	isNamed := o.isInNamedApp(word) || o.isInNamedApplication(word)
	return IsSelection(word) && isNamed && !slices.ContainsFunc(o.request.Typed, func(typed string) bool {
		return IsSelection(typed) && Selects(typed, word)
	})
}

// withoutTasks returns the replicas that a start of word acts on. found holds the replicas that word selects. If word
// was expanded from the bare name of an app, withoutTasks removes the manual tasks, and tells the user about them.
// "all" selects no task either.
func (o *operation) withoutTasks(word string, found []Replica) []Replica {
	if word == "all" {
		return slices.DeleteFunc(found, Replica.isTask)
	}
	if !o.skipsTasksOf(word) {
		return found
	}
	var skipped []string
	for _, r := range found {
		name := r.Program.Namespec()
		if o.isUnnamedTask(r) && !slices.Contains(skipped, name) {
			skipped = append(skipped, name)
			o.advisef("%s is a manual task, which starts only when you name it", name)
		}
	}
	return slices.DeleteFunc(found, func(r Replica) bool { return r.Program.IsManualTask })
}

// isUnnamedTask reports whether a replica is a manual task that the user has selected only by the name of its app.
func (o *operation) isUnnamedTask(r Replica) bool {
	name := r.Namespec()
	return r.Program.IsManualTask && (o.isInNamedApp(name) || o.isInNamedApplication(name)) && !o.isSelectedByName(name)
}

// isSelectedByName reports whether the user has selected a process with anything but the bare name of its group.
func (o *operation) isSelectedByName(name string) bool {
	selects := func(word string) bool {
		isSelecting := !strings.HasPrefix(word, "!") && !o.replicas.isApp(word)
		return isSelecting && (word == "all" || slices.Contains(SelectNames([]string{name}, []string{word}), name))
	}
	return slices.ContainsFunc(o.typedProcesses(), selects)
}

// typedProcesses returns the words of the user that may select single processes. It expands the names of programs.
func (o *operation) typedProcesses() []string {
	if o.runner.NamesApplications {
		return nil
	}
	return o.replicas.Expand(o.request.Typed)
}

// dropUnnamedTasks removes the unnamed tasks from the names of processes into which patterns were expanded.
func (o *operation) dropUnnamedTasks(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		found, _ := o.replicas.Find(name)
		return slices.ContainsFunc(found, o.isUnnamedTask)
	})
}

// namesToStart returns the names to send to the scheduler in order to start words. It replaces the name of an app that
// has manual tasks with the names of the app's other programs. The scheduler would start the tasks for "app:*".
func (o *operation) namesToStart(words []string) (names []string) {
	for _, word := range words {
		var others []string
		hasTasks := false
		for _, p := range o.replicas {
			switch {
			case p.Group != process.ParseNamespec(word).Group:
			case p.IsManualTask:
				hasTasks = true
			default:
				others = append(others, p.Namespec())
			}
		}
		if hasTasks && o.skipsTasksOf(word) {
			names = append(names, others...)
		} else {
			names = append(names, word)
		}
	}
	return names
}
