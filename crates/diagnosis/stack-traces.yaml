# The formats of stack traces. Each pattern is a regular expression that can span lines, in which
# ^ and $ match at each line. The format with the most frames reads a text.
#
# frames     One pattern for each form of a frame, with the groups file, line, function, code
#            and marks. All groups are optional.
# innermost  "last" if the runtime prints the innermost call at the end, and then the error.
# error      The line of an exception. The first group that matches is shown.
# cause      Begins the frames of the cause of the exception before it.
# effect     Begins the frames of an exception that wraps the one before it, or of another thread.
# reporter   The function that starts a panic. The calls within it only report the panic.
# libraries  Matched against "FUNCTION FILE". The group name is the name of the library.
# sample     The output of the real runtime, with the paths of a container.
# top        The frame of the application that a test must find in the sample.

- runtime: Python
  frames:
    - 'File "(?<file>[^"\n]+)", line (?<line>\d+)(?:, in (?<function>\S+))?(?:\n(?<code> {4,}[^\s|].*)(?:\n(?<marks> +[~^]+) *$)?)?'
  innermost: last
  error: '^[ |]*([A-Za-z_][\w.]*(?:: .*)?)$'
  cause: '^ +(?:\+-)?\+-+ 1 -+$'
  effect: 'During handling of the above exception|The above exception was the direct cause'
  libraries:
    - '/(?:site|dist)-packages/(?<name>\w+)'
    - '/lib/python[\d.]+/'
    - ' <[^<>]*>$'
    - '/bin/(?<name>[\w-]+)$'
  top: /app/pricing.py:3
  sample: |
    Traceback (most recent call last):
      File "/app/pricing.py", line 6, in total
        return discount(coupon, 100)
               ^^^^^^^^^^^^^^^^^^^^^
      File "/app/pricing.py", line 3, in discount
        return subtotal * json.loads(coupon)["percent"] // 100
                          ^^^^^^^^^^^^^^^^^^
      File "/usr/local/lib/python3.11/json/__init__.py", line 346, in loads
        return _default_decoder.decode(s)
               ^^^^^^^^^^^^^^^^^^^^^^^^^^
      File "/usr/local/lib/python3.11/json/decoder.py", line 337, in decode
        obj, end = self.raw_decode(s, idx=_w(s, 0).end())
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
      File "/usr/local/lib/python3.11/json/decoder.py", line 353, in raw_decode
        obj, end = self.scan_once(s, idx)
                   ^^^^^^^^^^^^^^^^^^^^^^
    json.decoder.JSONDecodeError: Expecting property name enclosed in double quotes: line 1 column 2 (char 1)

    The above exception was the direct cause of the following exception:

    Traceback (most recent call last):
      File "/app/pricing.py", line 9, in <module>
        total("{")
      File "/app/pricing.py", line 8, in total
        raise RuntimeError("no total") from error
    RuntimeError: no total

- runtime: JVM
  frames:
    - '\bat (?:[\w.@-]*/){0,2}(?<function>[\w$<>/-]+(?:\.[\w$<>/-]+)+)\((?:(?<file>[\w$-]+\.(?:java|kt|scala|groovy|clj))(?::(?<line>\d+))?|Native Method|Unknown Source|<generated>)\)'
  error: '(\b(?:[a-z_]\w*\.)+[A-Z][\w$]*(?:Exception|Error|Throwable)\b(?:: .*)?)$'
  cause: '^Caused by: '
  effect: '^\s*(?:Suppressed|Wrapped by): '
  libraries:
    - '^(?:java|javax|jdk|sun|com\.sun)\.'
    - '^(?<name>jakarta|kotlin|kotlinx|scala|groovy|clojure|reactor|akka|okhttp3|retrofit2|feign)\.'
    - '^(?:org|io|com|ch|net|redis|software)\.(?<name>springframework|apache|eclipse|hibernate|jboss|glassfish|postgresql|mariadb|mysql|mongodb|h2|jooq|aspectj|slf4j|qos|netty|grpc|vertx|quarkus|micronaut|micrometer|undertow|ktor|lettuce|opentelemetry|google|fasterxml|zaxxer|amazonaws|amazon|azure|microsoft|rabbitmq|bytebuddy|clients)\.'
    - '\$\$\w*CGLIB\$\$|\$Proxy\d'
  top: Pricing.java:3
  sample: |
    Exception in thread "main" java.lang.IllegalStateException: no total
    	at shop.Pricing.main(Pricing.java:6)
    Caused by: java.lang.NumberFormatException: For input string: "five"
    	at java.base/java.lang.NumberFormatException.forInputString(NumberFormatException.java:67)
    	at java.base/java.lang.Integer.parseInt(Integer.java:668)
    	at java.base/java.lang.Integer.parseInt(Integer.java:786)
    	at shop.Pricing.discount(Pricing.java:3)
    	at shop.Pricing.main(Pricing.java:5)

- runtime: Node.js
  frames:
    - '\bat (?:async )?(?:(?<function>[^()\n]+) \()?(?:file://)?(?<file>(?:node:|https?:|/|[A-Z]:\\|webpack[\w-]*:)[^()\n]*?|[\w/.-]+\.[cm]?[jt]sx?):(?<line>\d+):\d+\)?(?: \{)?,?$'
  error: '(\b\w*(?:Error|Exception)\b(?: \[\w+\])?: .*)$'
  cause: '\[cause\]: |^\s*[Cc]aused by:|^cause:$'
  libraries:
    - '.*node_modules/(?<name>(?:@[^/]+/)?[^/]+)'
    - ' (?:node:|internal/)'
  top: /app/pricing.js:1
  sample: |
    /app/pricing.js:3
    catch (cause) { throw new Error("no total", { cause }); }
                    ^

    Error: no total
        at Object.<anonymous> (/app/pricing.js:3:23)
        at Module._compile (node:internal/modules/cjs/loader:1521:14)
        ... 4 lines matching cause stack trace ...
        at node:internal/main/run_main_module:28:49 {
      [cause]: SyntaxError: Expected property name or '}' in JSON at position 1
          at JSON.parse (<anonymous>)
          at discount (/app/pricing.js:1:41)
          at Array.map (<anonymous>)
          at Object.<anonymous> (/app/pricing.js:2:13)
          at Module._compile (node:internal/modules/cjs/loader:1521:14)
          at Module._extensions..js (node:internal/modules/cjs/loader:1623:10)
          at Module.load (node:internal/modules/cjs/loader:1266:32)
          at Module._load (node:internal/modules/cjs/loader:1091:12)
          at Function.executeUserEntryPoint [as runMain] (node:internal/modules/run_main:164:12)
          at node:internal/main/run_main_module:28:49
    }

    Node.js v20.20.2

- runtime: Go
  frames:
    - '^(?:created by )?(?<function>[^\s(]+(?:\(\*?[\w\[\].]+\)[^\s(]*)?)(?:\([^()\n]*\)| in goroutine \d+)?\n[ \t]+(?<file>\S+\.(?:go|s)):(?<line>\d+)'
    # The recovery middleware of Gin.
    - '^(?<file>\S+\.(?:go|s)):(?<line>\d+) \(0x[0-9a-f]+\)(?:\n\s+(?<function>[^\s:]+): (?<code>.*))?'
  error: '((?:^panic: |^fatal error: |runtime error: ).*)$|panic serving \S+ (.*)$'
  effect: '^goroutine \d+ '
  reporter: '^(?:panic|runtime\.gopanic|gopanic)$'
  libraries:
    - '/(?<name>[^/@ ]+)(?:/v\d+)?@v\d'
    - '/vendor/(?:[^/]+\.[^/]+/[^/]+/)?(?<name>[^/]+)'
    - '/(?:usr/local/go|usr/lib/go[\w.-]*|opt/hostedtoolcache/go/\S+)/src/'
    # The standard library in a build with -trimpath.
    - ' (?:runtime|net|reflect|sync|sort|strings|encoding|database|io|fmt)/[\w/]+\.(?:go|s)$'
  top: /app/main.go:4
  sample: |
    panic: runtime error: index out of range [2] with length 2
    goroutine 1 [running]:
    runtime/debug.Stack()
    	/usr/local/go/src/runtime/debug/stack.go:26 +0x5e
    main.main.func1()
    	/app/main.go:6 +0x26
    panic({0x4bf0a0?, 0x16f3425dc108?})
    	/usr/local/go/src/runtime/panic.go:860 +0x13a
    main.(*Cart).less(...)
    	/app/main.go:4
    sort.insertionSort_func({0x16f342632f20?, 0x16f34261c020?}, 0x0, 0x2)
    	/usr/local/go/src/sort/zsortfunc.go:12 +0xa6
    sort.pdqsort_func({0x16f342632f20?, 0x16f34261c020?}, 0x18?, 0x4ada20?, 0x7f0d4c176d60?)
    	/usr/local/go/src/sort/zsortfunc.go:73 +0x319
    sort.Slice({0x4ab8a0?, 0x16f3425d2048?}, 0x16f342632f20)
    	/usr/local/go/src/sort/slice.go:29 +0xc5
    main.main()
    	/app/main.go:8 +0xa7

- runtime: .NET
  # The simple console logger can put a whole trace into one line.
  frames:
    - '(?:^|\s\s)at (?<function>[\w.<>`+|$\[\],]+)\([^():\n]*\)(?:\+\w+\(\))?(?: in (?<file>[^\n]+?):line (?<line>\d+))?'
  error: '(\b(?:\w+\.)+\w*Exception\b(?: \([^()]*\))?: .*?)(?:\s\s+at .*)?$'
  effect: '--- End of inner exception stack trace ---'
  libraries:
    - '^(?:System|lambda_method\d*)\b'
    - '^Microsoft\.(?<name>\w+)'
    - '^(?<name>Newtonsoft|Npgsql|StackExchange|Serilog|Grpc|Polly|Dapper|MediatR|AutoMapper|MongoDB|Amazon|Azure|Swashbuckle)\.'
  top: /src/Pricing.cs:3
  sample: |
    Unhandled exception. System.InvalidOperationException: no total
     ---> System.FormatException: The input string 'five' was not in a correct format.
       at System.Number.ThrowFormatException[TChar](ReadOnlySpan`1 value)
       at System.Int32.Parse(String s)
       at Shop.Pricing.Discount(String percent) in /src/Pricing.cs:line 3
       at Shop.Pricing.Main() in /src/Pricing.cs:line 5
       --- End of inner exception stack trace ---
       at Shop.Pricing.Main() in /src/Pricing.cs:line 6

- runtime: Ruby
  frames:
    - '(?<file><internal:[^>\n]+>|[^\s:"]+):(?<line>\d+):in [`''](?<function>[^''\n]+)'''
  error: '^(?:\S+:\d+:in .*?'': )?(.* \([A-Z][\w:]*\))$|(\b[A-Z][\w:]*(?:Error|Exception)\b(?::| -| \() ?.*)$'
  cause: '^\S+:\d+:in .*'': .* \([A-Z][\w:]*\)$|^Caused by|^cause:$'
  libraries:
    - '.*/gems/(?<name>[A-Za-z][\w-]*?)-\d'
    - '/lib/ruby/| <internal:'
    - '/bin/(?<name>[\w-]+)$'
  top: /app/pricing.rb:3
  sample: |
    /app/pricing.rb:8:in `rescue in <main>': no total (RuntimeError)
    	from /app/pricing.rb:5:in `<main>'
    /usr/lib/ruby/3.1.0/json/common.rb:216:in `parse': 859: unexpected token at '{' (JSON::ParserError)
    	from /usr/lib/ruby/3.1.0/json/common.rb:216:in `parse'
    	from /app/pricing.rb:3:in `discount'
    	from /app/pricing.rb:6:in `<main>'

- runtime: PHP
  # A numbered frame names the function that its line calls, so that text is the code.
  frames:
    - '#\d+ (?<file>\S+\.php)\((?<line>\d+)\): (?<code>.*)'
    - '(?:^| in | at )(?<file>/\S+\.php):(?<line>\d+)'
    - ' in (?<file>/\S+\.php) on line (?<line>\d+)'
  error: '([\w\\]*(?:Error|Exception)(?:\(code: \w+\))?: .*?)(?: (?:in|at) /\S+\.php:\d+.*)?$'
  cause: '\[previous exception\]|^previous:$'
  effect: '^Next [\w\\]+: '
  libraries:
    - '/vendor/(?<name>[^/]+/[^/]+)'
    - '/usr/(?:share|local/lib)/php/(?<name>\w+)'
  top: /var/www/html/pricing.php:2
  sample: |
    PHP Fatal error:  Uncaught JsonException: Syntax error in /var/www/html/pricing.php:2
    Stack trace:
    #0 /var/www/html/pricing.php(2): json_decode('{', NULL, 512, 4194304)
    #1 [internal function]: discount('{')
    #2 /var/www/html/pricing.php(3): array_map('discount', Array)
    #3 {main}

    Next RuntimeException: no total in /var/www/html/pricing.php:4
    Stack trace:
    #0 {main}
      thrown in /var/www/html/pricing.php on line 4

- runtime: Rust
  frames:
    - '^ *\d+: +(?:0x[0-9a-f]+ - )?(?<function>\S.*?)(?:::h[0-9a-f]{16})?\n +at (?:\./)?(?<file>\S+?):(?<line>\d+)(?::\d+)?$'
    - 'panicked at (?:''.*'', )?(?<file>\S+\.rs):(?<line>\d+)'
  error: 'panicked at \S+:\n(.*)|^Error: (.*)'
  reporter: 'rust_begin_unwind$|^core::panicking::panic_fmt$'
  libraries:
    - '/(?:registry/src/[^/]+|git/checkouts)/(?<name>[A-Za-z][\w-]*?)-\d'
    - '/rustc/[0-9a-f]+/|/rustlib/src/| library/|sysdeps/|csu/|nptl/'
  top: src/pricing.rs:2
  sample: |
    thread 'main' (8014) panicked at src/pricing.rs:2:21:
    called `Result::unwrap()` on an `Err` value: ParseIntError { kind: InvalidDigit }
    stack backtrace:
       0: __rustc::rust_begin_unwind
                 at /rustc/59807616e1fa2540724bfbac14d7976d7e4a3860/library/std/src/panicking.rs:689:5
       1: core::panicking::panic_fmt
                 at /rustc/59807616e1fa2540724bfbac14d7976d7e4a3860/library/core/src/panicking.rs:80:14
       2: core::result::unwrap_failed
                 at /rustc/59807616e1fa2540724bfbac14d7976d7e4a3860/library/core/src/result.rs:1867:5
       3: core::result::Result<T,E>::unwrap
                 at /rustc/59807616e1fa2540724bfbac14d7976d7e4a3860/library/core/src/result.rs:1233:23
       4: pricing::discount
                 at ./src/pricing.rs:2:21
       5: pricing::main
                 at ./src/pricing.rs:4:13
       6: core::ops::function::FnOnce::call_once
                 at /rustc/59807616e1fa2540724bfbac14d7976d7e4a3860/library/core/src/ops/function.rs:250:5
    note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace.
