name: setup
description: Installs Rust, Node.js and Python, and restores the tools and compiled dependencies of the job.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
      with:
        node-version: 26
    - name: Install the Python of .python-version
      shell: bash
      run: |
        "$CONDA/condabin/conda" create --quiet --yes --override-channels --channel conda-forge \
          --prefix "$RUNNER_TEMP/python" "python=$(cat .python-version)" pip
        echo "$RUNNER_TEMP/python/bin" >>"$GITHUB_PATH"
    - name: Use the conda and the browser of the runner
      shell: bash
      run: |
        echo "$CONDA/condabin" >>"$GITHUB_PATH"
        echo CHROMIUM=/usr/bin/google-chrome >>"$GITHUB_ENV"
    # The key of the build cache contains the version of the compiler.
    - run: scripts/tools.sh rust
      shell: bash
    - uses: Swatinem/rust-cache@c19371144df3bb44fab255c43d04cbc2ab54d1c4 # v2.9.1
      with:
        save-if: ${{ github.ref == 'refs/heads/main' }}
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/opsdeck/tools
        key: tools-${{ github.job }}-${{ hashFiles('Cargo.lock', 'scripts/env.sh', '*/*requirements.txt') }}
        restore-keys: tools-${{ github.job }}-
