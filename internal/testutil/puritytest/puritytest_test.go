package puritytest

import (
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

// TestImpurities checks that the analysis in Check detects each forbidden construct.
func TestImpurities(t *testing.T) {
	const source = `package p
import ("math/rand"; clock "time"; "time"; "fmt"; "sync"; "log/slog")
func init() {}
func f(c chan int) {
	go f(nil)
	c <- 1
	select {}
	_ = time.Now()
	_ = time.Duration(3) * time.Second
	fmt.Println(rand.Int(), clock.Time{}, sync.Mutex{})
	slog.Info(slog.Level(0).String())
}`
	file, err := parser.ParseFile(token.NewFileSet(), "p.go", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range impurities(file, Exceptions{"log/slog": {"Level"}}) {
		got = append(got, p.text)
	}
	want := []string{"imports math/rand", "gives an import another name", "imports sync", "has an init function",
		"uses a channel",
		"starts a goroutine", "uses a channel", "uses a channel", "uses time.Now", "uses fmt.Println",
		"uses slog.Info"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestImportsOfTheModuleAreFollowed(t *testing.T) {
	const source = `package p
import ("slices"; "` + module + `checked"; "` + module + `excepted")`
	file, err := parser.ParseFile(token.NewFileSet(), "p.go", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	got := importsToCheck(file, Exceptions{"excepted": nil})
	if want := []string{"checked"}; !slices.Equal(got, want) {
		t.Errorf("the packages to check are %q, want %q", got, want)
	}
}
