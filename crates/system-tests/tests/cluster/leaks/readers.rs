//! Reads every route, page and tool with each API key.

use super::{plants::Exits, world::World};
use crate::server::TestResponse;
use opsdeck_resources::{Address, Kind};
use opsdeck_testkit::{
    calls::{MARKER, for_all_operations},
    mcp, page_routes,
    wait::TIMEOUT,
};
use regex::Regex;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    io::{ErrorKind, Read as _, Write as _},
    net::TcpStream,
    sync::Mutex,
    thread,
    time::{Duration, Instant},
};

/// Only audit events are more numerous.
const OBJECTS_PER_KIND: usize = 4;
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
const STREAM: &str = "/api/v1/events?journal=true&health=true";

pub(super) struct Readers<'a> {
    world: &'a World,
    exits: &'a Exits,
    document: Value,
    /// The paths of the document that have responded with 200.
    answered: Mutex<BTreeSet<String>>,
}

impl<'a> Readers<'a> {
    pub(super) fn new(world: &'a World, exits: &'a Exits) -> Self {
        Self {
            world,
            exits,
            document: world.get("/openapi.json").body,
            answered: Mutex::default(),
        }
    }

    /// Writes as the admin, and returns the `spec` of the response.
    pub(super) fn post(&self, path: &str, body: &Value) -> Value {
        let (key, target) = (&self.world.keys["admin"], format!("/api/v1{path}"));
        let mut response = self.world.server.post(key, &target, &body.to_string());
        assert_eq!(response.status, 200, "{path}: {response:?}");
        self.exits.add("write", &target, response.text);
        response.body["spec"].take()
    }

    /// Requests the routes and pages whose target contains `part`.
    pub(super) fn read(&self, queries: &Value, part: &str) {
        let objects = self.objects();
        let (mut routes, mut pages) = (self.routes(&objects, queries), self.pages(&objects));
        routes.retain(|(_, target)| target.contains(part));
        pages.retain(|page| page.contains(part));
        thread::scope(|scope| {
            for (name, key) in &self.world.keys {
                let (routes, pages) = (&routes, &pages);
                scope.spawn(move || self.read_as(name, key, routes, pages));
            }
        });
    }

    fn read_as(&self, name: &str, key: &str, routes: &BTreeSet<(String, String)>, pages: &BTreeSet<String>) {
        for (path, target) in routes {
            let response = self.get(key, target);
            if response.status == 200 {
                self.answered.lock().unwrap().insert(path.clone());
            }
            let exit = if response.body.is_null() { "download" } else { "api" };
            self.exits.add(&format!("{exit} {name}"), target, response.text);
        }
        for page in pages {
            self.exits.add(&format!("page {name}"), page, self.get(key, page).text);
        }
    }

    /// Repeats a request while the other keys use up a limit of the server.
    fn get(&self, key: &str, target: &str) -> TestResponse {
        let started = Instant::now();
        loop {
            let response = self.world.server.send(key, "GET", target, "");
            if ![429, 503].contains(&response.status) {
                return response;
            }
            assert!(started.elapsed() < TIMEOUT, "{target}: {response:?}");
            thread::sleep(RETRY_INTERVAL);
        }
    }

    fn objects(&self) -> Vec<Address> {
        let mut objects = Vec::new();
        for (kind, info) in Kind::listed() {
            let list = self.world.get(&format!("{}?pageSize={OBJECTS_PER_KIND}", info.list));
            for item in list.body["items"].as_array().into_iter().flatten() {
                let [namespace, name] = ["namespace", "name"].map(|member| item[member].as_str().unwrap().to_owned());
                objects.push(Address { kind, namespace, name });
            }
        }
        objects
    }

    /// Returns the path in the document and the target of each read.
    fn routes(&self, objects: &[Address], queries: &Value) -> BTreeSet<(String, String)> {
        // The tests of tenants need these requests, which find nothing more here.
        let needless = [&MARKER[1..], "/workloads/orders", "q=checkout", "sort="];
        let mut routes = BTreeSet::new();
        for call in for_all_operations(&self.document, objects) {
            let Some(path) = call.operation.strip_prefix("GET ") else {
                continue;
            };
            let lacks_namespace = path.contains("{name}") && !path.starts_with("/nodes") && !call.target.contains('?');
            if lacks_namespace || needless.iter().any(|part| call.target.contains(*part)) {
                continue;
            }
            let without_query = call.target.split('?').next().unwrap();
            for query in queries[path].as_array().into_iter().flatten() {
                let target = format!("{without_query}?namespace=shop&{}", query.as_str().unwrap());
                routes.insert((path.to_owned(), target));
            }
            routes.insert((path.to_owned(), call.target.clone()));
        }
        routes
    }

    /// Returns all pages, and the tabs to which an incident links.
    fn pages(&self, objects: &[Address]) -> BTreeSet<String> {
        let mut pages = page_routes::pages(objects, &[("shop", "cart")], "worker");
        let tabs = Regex::new(r"\?tab=[a-z]+").unwrap();
        for Address { namespace, name, .. } in objects.iter().filter(|object| object.kind == Kind::Issue) {
            let page = format!("/incidents/{namespace}/{name}");
            let html = self.get(&self.world.keys["admin"], &page).text;
            pages.extend(tabs.find_iter(&html).map(|tab| format!("{page}{}", tab.as_str())));
        }
        pages
    }

    /// Returns a line for each read of the OpenAPI document that has shown nothing to any key.
    pub(super) fn unanswered_routes(&self) -> Vec<String> {
        let answered = self.answered.lock().unwrap();
        let paths = self.document["paths"].as_object().unwrap().iter();
        paths
            .filter(|(path, methods)| methods["get"].is_object() && !answered.contains(path.as_str()))
            .map(|(path, _)| format!("GET {path} never gives 200: add an object, or a query to requests.yaml"))
            .collect()
    }

    /// Calls every tool that the server lists. `tools` has their arguments.
    pub(super) fn call_tools(&self, tools: &Value) {
        let send = |key: &str, message: &str| {
            let headers = [("x-api-key", key), ("accept", mcp::ACCEPT)];
            self.world.server.send_with_headers(&headers, "POST", "/mcp", message)
        };
        let listed = send(&self.world.keys["admin"], &mcp::request("tools/list", &json!({}))).body;
        for tool in listed["result"]["tools"].as_array().unwrap() {
            let tool = tool["name"].as_str().unwrap();
            let calls = tools[tool].as_array();
            let mut has_answered = false;
            for arguments in calls.unwrap_or_else(|| panic!("add the arguments of {tool} to requests.yaml")) {
                let mut arguments = arguments.clone();
                arguments["namespace"] = "shop".into();
                let message = mcp::call(tool, &arguments);
                for (name, key) in &self.world.keys {
                    let response = send(key, &message);
                    has_answered |= response.body["result"]["structuredContent"].is_object();
                    self.exits.add(&format!("mcp {name}"), &message, response.text);
                }
            }
            assert!(has_answered, "{tool} gives only errors");
        }
    }

    /// Subscribes with each key. The events wait in the buffers of the sockets.
    pub(super) fn open_streams(&self) -> Vec<TcpStream> {
        let url = self.world.server.url();
        let host = url.strip_prefix("http://").unwrap();
        let open = |key: &String| {
            let mut stream = TcpStream::connect(host).unwrap();
            let request = format!("GET {STREAM} HTTP/1.1\r\nhost: {host}\r\nx-api-key: {key}\r\n\r\n");
            stream.write_all(request.as_bytes()).unwrap();
            stream
        };
        self.world.keys.values().map(open).collect()
    }

    pub(super) fn close_streams(&self, streams: Vec<TcpStream>) {
        for (name, mut stream) in self.world.keys.keys().zip(streams) {
            let mut bytes = Vec::new();
            stream.set_nonblocking(true).unwrap();
            if let Err(error) = stream.read_to_end(&mut bytes) {
                assert_eq!(error.kind(), ErrorKind::WouldBlock, "the stream of {name}");
            }
            let text = String::from_utf8_lossy(&bytes).into_owned();
            assert!(name == "alerts" || text.contains("Issue"), "{name}: {text:.2000}");
            self.exits.add(&format!("stream {name}"), STREAM, text);
        }
    }
}
