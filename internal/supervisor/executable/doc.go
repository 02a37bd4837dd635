// Package executable explains why Linux cannot run a file, such as a program for macOS or a script with Windows line
// ends. The daemon uses it after a failed start, and the linter before a start. Start reading at [File.Explain].
package executable
