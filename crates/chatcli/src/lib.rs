//! The gRPC client of a ChatCLI server.
