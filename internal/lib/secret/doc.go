// Package secret keeps passwords, tokens and other confidential values out of everything that the daemon prints.
//
// A value of type [String] or [URL] redacts itself when package fmt formats it with any verb, when package slog logs
// it, and when it is encoded as JSON or text. Code that needs the real value calls Reveal, so a search for that name
// finds every use. A type that stores or sends a secret must reveal it in its own MarshalJSON method.
//
// Both types are strings underneath, so they can be compared and their zero value means "not set". Package fmt cannot
// call the methods of an unexported struct field, so do not print a struct that keeps a secret in such a field.
//
// A [Hider] masks known values in text from other sources, such as the output of a program. [FindPasswords] finds the
// passwords in an environment for that purpose.
package secret
