package storytest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
)

// Choices is the stored form of a story that is made up while it is played, because its steps depend on the state of
// the simulation. It records the outcome of each random choice under a name, and repeats the outcomes when the story is
// played again. A generator can therefore gain choices, or make them in another order, without changing the others.
//
// A Choices with only a Seed is a new random story.
type Choices struct {
	About string    `json:"about"` // About says what the story has revealed.
	Seed  uint64    `json:"seed"`  // Seed determines what is not recorded, such as the delays of the network.
	Made  []*choice `json:"choices"`

	// Rand is the source of new outcomes.
	Rand     *rand.Rand `json:"-"`
	isReplay bool
}

type choice struct {
	Name     string            `json:"name"`
	Outcomes []json.RawMessage `json:"outcomes"`
	next     int
}

// Begin prepares c for playing the story from its beginning, and returns c.
func (c *Choices) Begin(rnd *rand.Rand) *Choices {
	c.Rand = rnd
	c.isReplay = len(c.Made) > 0
	for _, made := range c.Made {
		made.next = 0
	}
	return c
}

// String returns the content of the story's file.
func (c *Choices) String() string { return Format(c) }

func (c *Choices) named(name string) *choice {
	for _, made := range c.Made {
		if made.Name == name {
			return made
		}
	}
	made := &choice{Name: name}
	c.Made = append(c.Made, made)
	return made
}

// Keep returns the next recorded outcome of a choice. If there is none, it records and returns drawn.
func Keep[T any](c *Choices, name string, drawn T) T {
	made := c.named(name)
	if made.next == len(made.Outcomes) {
		text, err := json.Marshal(drawn)
		if err != nil {
			panic(fmt.Errorf("record the choice %q: %w", name, err))
		}
		made.Outcomes = append(made.Outcomes, text)
	}
	var outcome T
	if err := json.Unmarshal(made.Outcomes[made.next], &outcome); err != nil {
		panic(fmt.Errorf("repeat the choice %q: %w", name, err))
	}
	made.next++
	return outcome
}

// IntN chooses a number that is at least 0 and less than n.
func (c *Choices) IntN(name string, n int) int { return Keep(c, name, c.Rand.IntN(n)) % n }

// OneIn chooses true with the probability 1/n. In a stored story, what was not recorded does not happen.
func (c *Choices) OneIn(name string, n int) bool {
	return Keep(c, name, c.Rand.IntN(n) == 0 && !c.isReplay)
}

// Value chooses one of some plain values, and records the value.
func Value[T any](c *Choices, name string, values ...T) T {
	return Keep(c, name, values[c.Rand.IntN(len(values))])
}

// Element chooses an element of a list, such as a node, and records its index.
func Element[T any](c *Choices, name string, list ...T) T { return list[c.IntN(name, len(list))] }

// Replay plays each story in dir. A story also fails if one of its choices is not made any more, because it has then
// become another story.
func Replay(t *testing.T, dir string, play func(*testing.T, *Choices) error) {
	Each(t, dir, func(t *testing.T, c *Choices) {
		if err := play(t, c); err != nil {
			t.Fatalf("stored story: %v\n%s", err, c.About)
		}
		for _, made := range c.Made {
			if made.next == 0 {
				t.Errorf("the choice %q is not made any more. Edit the story so that it still shows this: %s",
					made.Name, c.About)
			}
		}
	})
}
