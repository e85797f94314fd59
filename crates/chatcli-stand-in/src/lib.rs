//! A stand-in for the ChatCLI server, for tests.
