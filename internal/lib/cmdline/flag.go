package cmdline

// Flag declares one option of a command line.
type Flag struct {
	// Short is the one-letter name of the flag, or empty.
	Short string
	// Long is the name that follows "--", or empty.
	Long string
	// Shortest is the shortest abbreviation of Long that is accepted. If it is empty, any unique prefix is. It keeps a
	// new flag from making the abbreviations of an older flag ambiguous.
	Shortest string
	// Value stands for the flag's argument in the help. It is empty if the flag takes no argument.
	Value string
	// Help explains the flag. A flag without it is not listed anywhere.
	Help string
}

// File is the Flag.Value of a flag for whose argument the shell completes file names.
const File = "FILE"

// HelpFlag asks for the help of a command.
var HelpFlag = Flag{Short: "h", Long: "help", Help: "print this help and do nothing else"}

// TakesValue reports whether the flag needs an argument.
func (f Flag) TakesValue() bool { return f.Value != "" }

// Spellings returns the ways to write the flag, the longest last.
func (f Flag) Spellings() []string {
	switch {
	case f.Short == "":
		return []string{"--" + f.Long}
	case f.Long == "", f.Long == f.Short:
		return []string{"-" + f.Short}
	}
	return []string{"-" + f.Short, "--" + f.Long}
}

// Given is an option as it was found on the command line.
type Given struct {
	Flag
	// Name is the flag with its dashes, such as "-x" or "--long".
	Name string
	Arg  string
}
