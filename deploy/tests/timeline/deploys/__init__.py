"""A second list of events: deploys by a pipeline, with Helm, a hook and stamps."""
