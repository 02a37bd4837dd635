package nodetest

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// story is a configuration, and what happens to the node that has it.
type story struct {
	seed     uint64
	options  []string // of [supervisord]
	programs []program
	acts     []act
	last     act // with the node at rest
}

// act is something that happens at a moment. What it does was drawn before, so that it stays the same when others are left out.
type act struct {
	at   time.Duration
	text string
	do   func(*node)
}

// Times of a story: faults happen for a while, and then the node comes to rest.
const (
	unrest = 60 * time.Second
	rest   = 5 * time.Minute
	// patience is how long the end of the daemon may take.
	patience = 10 * time.Minute
)

// has reports whether [supervisord] has an option.
func (s *story) has(option string) bool { return slices.Contains(s.options, option) }

// draw returns the story of a seed.
func draw(seed uint64) *story {
	d := newDrawer(seed)
	s := &story{
		seed:     seed,
		options:  []string{fmt.Sprintf("restore_state=%v", d.IntN(2) == 0), "leftovers=" + pick(d, "stop", "keep")},
		programs: d.programs(),
	}
	for at := time.Duration(0); at < unrest; {
		at += time.Duration(d.Int64N(int64(8*time.Second))) >> (4 * d.IntN(3)) // some follow each other closely
		a := d.act(s)
		a.at = at
		s.acts = append(s.acts, a)
	}
	s.last = pick(d, act{text: "nothing", do: func(*node) {}}, act{text: "upgrade", do: (*node).upgrade}, d.killing(),
		d.ending(), d.change(s))
	return s
}

func (d drawer) pause() time.Duration { return time.Duration(d.IntN(5e9)) }

func (d drawer) killing() act {
	pause := d.pause()
	return act{
		text: fmt.Sprintf("the daemon is killed, and started after %v", pause),
		do: func(n *node) {
			n.killed()
			time.AfterFunc(pause, n.start)
		},
	}
}

func (d drawer) ending() act {
	pause := d.pause()
	return act{
		text: fmt.Sprintf("the daemon ends, and is started %v after that", pause),
		do: func(n *node) {
			if daemon := n.current(); daemon != nil {
				daemon.terminate()
				go func() {
					<-daemon.ended
					time.AfterFunc(pause, n.start)
				}()
			}
		},
	}
}

// events is how many kinds of act there are; some are more likely than others.
const events = 18

// act draws what happens next.
func (d drawer) act(s *story) act {
	program := pick(d, s.programs...)
	target := program.name
	event := d.IntN(events)
	if d.IntN(3) == 0 {
		event = pick(d, d.events...)
	}
	switch event {
	case 0, 1:
		return act{text: "upgrade", do: (*node).upgrade}
	case 2:
		return d.killing()
	case 3:
		return d.ending()
	case 4, 5:
		return act{
			text: target + " crashes",
			do: func(n *node) {
				for _, p := range n.all() {
					if p.of.Group == target && p.role == "" {
						p.end(11)
						return
					}
				}
			},
		}
	case 6:
		return d.edit(s)
	case 16:
		return d.change(s)
	case 17:
		return d.renumber(target)
	case 7:
		if d.IntN(4) == 0 {
			pause := d.pause()
			return act{
				text: fmt.Sprintf("the disk is full for %v", pause),
				do: func(n *node) {
					n.disk.setFull(true)
					time.AfterFunc(pause, func() { n.disk.setFull(false) })
				},
			}
		}
		pause := 20 * d.pause()
		if d.IntN(2) == 0 {
			return act{
				text: fmt.Sprintf("the logs of %s stand still for %v", target, pause),
				do:   func(n *node) { n.hangLogs(target, pause) },
			}
		}
		file := pick(d, program.executes()...)
		return act{
			text: fmt.Sprintf("%s does not answer for %v", file, pause),
			do:   func(n *node) { n.hang(file, pause) },
		}
	}
	r := request{
		user:   pick(d, "alice", "bob"),
		verb:   pick(d, "start", "stop", "restart"),
		target: pick(d, target, target+":*", "all"),
		wait:   d.IntN(2) == 0,
	}
	if d.IntN(12) == 0 {
		r.verb = "restart from a page"
		r.target = target
	} else if d.IntN(12) == 0 {
		r.verb = pick(d, "signal CONT", "signal USR1")
		r.target = target
		if d.IntN(2) == 0 {
			r.verb = "signal STOP"
		}
	} else if d.IntN(3) == 0 {
		r.user, r.programs, r.target = "carol", target, pick(d, target, "all")
	}
	return asks(r)
}

// change draws a change of the file of a program, which may be missing for a while.
func (d drawer) change(s *story) act {
	target := pick(d, s.programs...)
	for _, p := range s.programs {
		if strings.Contains(strings.Join(p.options, ""), "restart_on_change") {
			target = p
		}
	}
	if d.IntN(3) > 0 {
		return act{text: "the file of " + target.name + " changes", do: func(n *node) { n.write(target.name) }}
	}
	pause := d.pause()
	return act{
		text: fmt.Sprintf("the file of %s is missing for %v", target.name, pause),
		do: func(n *node) {
			n.remove(target.name)
			time.AfterFunc(pause, func() { n.write(target.name) })
		},
	}
}

// renumber draws a change of the number of processes, which an update may take back.
func (d drawer) renumber(target string) act {
	own := request{user: "bob", verb: "numprocs", target: target, number: 1 + d.IntN(4)}
	a := asks(own)
	a.text += fmt.Sprint(" ", own.number)
	if d.IntN(2) == 0 {
		change, pause := a.do, d.pause()
		a.text += fmt.Sprintf(", and alice updates after %v", pause)
		a.do = func(n *node) {
			change(n)
			time.AfterFunc(pause, func() { n.ask(&request{user: "alice", verb: "update", target: "all", wait: true}) })
		}
	}
	return a
}

func asks(r request) act {
	return act{
		text: r.user + " asks: " + r.String(),
		do: func(n *node) {
			own := r
			n.ask(&own)
		},
	}
}

// edit draws a change of the configuration file, which may be followed by an update.
func (d drawer) edit(s *story) act {
	i := d.IntN(len(s.programs) + 1)
	var now program
	text := "the file has "
	switch {
	case i == len(s.programs):
		now = d.program("new", nil)
		text += "a section for new"
	case d.IntN(2) == 0 && s.programs[i].name != "ear":
		now = d.program(s.programs[i].name, nil)
		text += "another section for " + now.name
	default:
		now.name = s.programs[i].name
		text += "no section for " + now.name
	}
	updates := d.IntN(3) > 0
	verb := pick(d, "update", "update --rolling")
	if updates {
		text = "alice updates, and " + text
	}
	if now.options != nil {
		text += ": " + strings.Join(now.options, "; ")
	}
	return act{
		text: text,
		do: func(n *node) {
			if now.options != nil || !n.needed(now.name) { // else the file would have a mistake
				n.edit(now)
			}
			if updates {
				n.ask(&request{user: "alice", verb: verb, target: "all", wait: true})
			}
		},
	}
}

// play plays the story and returns what was wrong, with a transcript unless quiet.
func (s *story) play(t *testing.T, quiet bool) (violation, transcript string) {
	var n *node
	defer func() {
		if v := recover(); v != nil { // a goroutine waits for ever
			stacks := make([]byte, 1<<16)
			stacks = stacks[:runtime.Stack(stacks, true)]
			violation, transcript = fmt.Sprint(v), strings.Join(n.lines, "\n")+"\n"+string(stacks)
		}
	}()
	synctest.Test(t, func(*testing.T) {
		n = newNode(s, quiet)
		n.start()
		n.play(s.acts)
		if n.violated() == "" {
			n.rest()
		}
		n.killed()
		n.lingering.Wait()
		_ = os.RemoveAll(n.disk.dir)
		violation, transcript = n.violated(), strings.Join(n.lines, "\n")
	})
	return violation, transcript
}

func (n *node) play(acts []act) {
	for _, a := range acts {
		time.Sleep(a.at - time.Since(n.begin))
		a.do(n)
		n.look()
		if n.violated() != "" {
			return
		}
	}
}

// rest leaves the node in peace and looks whether all is as it should be. After one more event at rest it looks again, and then ends the daemon.
func (n *node) rest() {
	n.calm.Store(true)
	n.tell("system", "all is calm")
	time.Sleep(rest)
	if d := n.current(); d != nil && d.door.answers() != nil && n.users.upToDate() {
		n.checkNumbers(d.door.answers().sup.Processes())
	}
	n.start()
	n.ask(&request{user: "admin", verb: "update", target: "all", wait: true})
	for _, last := range []act{n.story.last, {text: "the daemon is to end", do: (*node).terminate}} {
		time.Sleep(rest)
		n.look()
		n.checkRest()
		if n.violated() != "" {
			return
		}
		n.tell("system", "%s", last.text)
		last.do(n)
	}
	if d := n.current(); d != nil {
		select {
		case <-d.ended:
		case <-time.After(patience):
			n.violate("the daemon does not end")
			return
		}
	}
	n.checkEnd()
}

// shrink leaves out of a story that goes wrong what it goes wrong without, and tells what is left.
func (s *story) shrink(t *testing.T) string {
	less := *s
	first, _ := s.play(t, true)
	try := func(change func(*story)) bool {
		shorter := less
		shorter.acts, shorter.programs = slices.Clone(less.acts), slices.Clone(less.programs)
		change(&shorter)
		violation, _ := shorter.play(t, true)
		if kind(violation) != kind(first) {
			return false
		}
		less = shorter
		return true
	}
	for size := max(1, len(less.acts)/2); size > 0; size /= 2 {
		for from := 0; from+size <= len(less.acts); {
			if !try(func(s *story) { s.acts = slices.Delete(s.acts, from, from+size) }) {
				from += size
			}
		}
	}
	for i := len(less.programs) - 1; i >= 0; i-- {
		if len(less.programs) > 1 && try(func(s *story) { s.programs = slices.Delete(s.programs, i, i+1) }) {
			continue
		}
		for j := len(less.programs[i].options) - 1; j >= 0; j-- {
			if !strings.HasPrefix(less.programs[i].options[j], "command=") {
				try(func(s *story) {
					s.programs[i].options = slices.Delete(slices.Clone(s.programs[i].options), j, j+1)
				})
			}
		}
	}
	violation, transcript := less.play(t, false)
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s\n", violation, conf(less.options, less.programs))
	for _, a := range less.acts {
		fmt.Fprintf(&b, "%8.3f %s\n", a.at.Seconds(), a.text)
	}
	lines := strings.Split(transcript, "\n")
	fmt.Fprintf(&b, " at rest %s\n\n%s\n", less.last.text, strings.Join(lines[max(0, len(lines)-60):], "\n"))
	return b.String()
}

// kind returns a violation without its numbers and the names of programs, for which there may be others.
func kind(violation string) string { return particulars.ReplaceAllString(violation, "*") }

var particulars = regexp.MustCompile(`\b(db|app|web|job|new|alice|bob|carol)\b|[0-9][0-9.]*[a-z]*`)
